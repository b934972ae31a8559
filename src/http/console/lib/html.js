// Templates. Preact inserts every value as text, so the console never builds HTML from strings.
import htm from "htm";
import { h } from "preact";

/** @typedef {import("preact").VNode | string | number | boolean | null | undefined} Piece An object of the API would show as nothing. */
/** @typedef {Piece | (Piece | Piece[])[]} Content */

/** @type {(strings: TemplateStringsArray, ...values: unknown[]) => import("preact").VNode} */
export const html = /** @type {any} */ (htm).bind(h);

/** @param {...unknown} names CSS classes; falsy ones are left out. */
export const classes = (...names) => names.filter(Boolean).join(" ");

// The fragment of the URL names the screen and holds its state, so every view has a link.
import { Store, useStore } from "./store.js";

/** @typedef {Record<string, string | number | boolean | null | undefined>} Parameters */

/** @param {string} segment */
function decoded(segment) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // a link with a stray %
  }
}

function read() {
  const [path, ...query] = location.hash.slice(1).split("?");
  return { path: path.split("/").filter(Boolean).map(decoded), query: Object.fromEntries(new URLSearchParams(query.join("?"))) };
}

export const place = new Store(read());
addEventListener("hashchange", () => place.set(read()));

/** @param {Parameters} parameters Null and empty values are left out. */
function queryText(parameters) {
  const given = Object.entries(parameters).filter(([, value]) => value != null && value !== "");
  return given.length ? `?${new URLSearchParams(given.map(([name, value]) => [name, String(value)]))}` : "";
}

/**
 * @param {(string | number)[]} path
 * @param {Parameters} [query]
 */
export const link = (path, query = {}) => `#/${path.map(encodeURIComponent).join("/")}${queryText(query)}`;

/** @param {string} href */
export const go = (href) => location.assign(href);

/** @param {Parameters} changes Changes the query of this screen, and adds no entry to the history. */
export function setQuery(changes) {
  history.replaceState(null, "", link(place.value.path, { ...place.value.query, ...changes }));
  place.set(read());
}

export const usePlace = () => useStore(place);

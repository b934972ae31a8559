// The light and the dark theme. The system's choice applies until the user makes one.
import { remembered } from "./store.js";

export const theme = remembered("theme", matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light");

const apply = () => (document.documentElement.dataset.theme = theme.value);
apply();
theme.watch(apply);

/** @param {string} name A color of style/theme.css, for drawing on a canvas. */
export const color = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

// How far a screen looks back. The URL keeps the choice.
import { html } from "../lib/html.js";
import { setQuery, usePlace } from "../lib/router.js";
import { Switch } from "./form.js";

const WINDOWS_MS = { "5m": 300e3, "15m": 900e3, "1h": 3600e3, "24h": 86400e3, "7d": 7 * 86400e3 };

/** @param {string[]} choices The first is the default. */
function useChoice(choices) {
  const { window } = usePlace().query;
  return choices.includes(window) ? window : choices[0];
}

/** @type {(choices: string[]) => number} In milliseconds. */
export const useWindow = (choices) => WINDOWS_MS[useChoice(choices)];

/** @param {{choices: string[]}} props */
export const WindowSwitch = ({ choices }) =>
  html`<${Switch} label="Time window" options=${choices} value=${useChoice(choices)} onChange=${(window) => setQuery({ window })} />`;

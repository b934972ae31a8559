// The login of this tab, from its start to its end. The broker keeps no session: every request carries the credentials.
import { Store } from "./store.js";

const OPEN_LOGINS_MAX = 100;

/**
 * @typedef {object} Login
 * @property {string} [id] A duplicated tab and a page in the back/forward cache have the same.
 * @property {string} [header] The Authorization header. A certificate needs none.
 * @property {string} [reason] Why the previous login has ended, unless the user has ended it here.
 */

/** @type {{sessionStorage: Login, localStorage: string[]}} This tab's login, and the ids of all that have not ended. */
const stored = { sessionStorage: {}, localStorage: [] };
const KEYS = { sessionStorage: "mq.tab-login", localStorage: "mq.open-logins" };

/** @type {<S extends keyof typeof stored>(storage: S) => (typeof stored)[S]} */
function read(storage) {
  try {
    return JSON.parse(window[storage].getItem(KEYS[storage]) ?? (storage === "localStorage" ? "[]" : "{}"));
  } catch {
    return stored[storage];
  }
}

/** @type {<S extends keyof typeof stored>(storage: S, value: (typeof stored)[S]) => void} */
function write(storage, value) {
  stored[storage] = value;
  try {
    window[storage].setItem(KEYS[storage], JSON.stringify(value));
  } catch {
    // The browser forbids storage, so the login lasts as long as the page.
  }
}

/** Whatever holds something of a login watches this store, and drops it at each change. */
export const login = new Store(/** @type {Login} */ ({}));

/** @param {Login} next */
function change(next) {
  write("sessionStorage", next);
  login.set(next);
}

/** @param {string} header */
export function logIn(header) {
  const id = crypto.getRandomValues(new Uint32Array(2)).join("-");
  write("localStorage", [...read("localStorage"), id].slice(-OPEN_LOGINS_MAX));
  change({ id, header });
}

/** @param {string} [reason] */
export function logOut(reason) {
  write("localStorage", read("localStorage").filter((id) => id !== login.value.id));
  change({ reason });
}

/** Follows what other tabs, and other pages of this tab, have done. */
function follow() {
  const saved = read("sessionStorage");
  if (saved.id && !read("localStorage").includes(saved.id)) change({ reason: "It has ended in another tab." });
  else if (saved.id !== login.value.id) login.set(saved);
}

follow();
addEventListener("storage", follow);
addEventListener("pageshow", follow);

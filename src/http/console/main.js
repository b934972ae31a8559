// The entry point: finds out who the user is, and shows the login or the console.
import { render } from "preact";
import { session } from "./lib/api.js";
import { html } from "./lib/html.js";
import { login, logOut } from "./lib/login.js";
import { useQuery } from "./lib/query.js";
import { place, setQuery } from "./lib/router.js";
import { Login } from "./shell/login.js";
import { Shell } from "./shell/shell.js";
import { resetOverlays } from "./ui/dialog.js";
import { Loaded } from "./ui/states.js";

const FROZEN_MS = 8000;

/** Asking again and again also shows whether the broker still answers. */
function Session() {
  const query = useQuery("GET /session", {}, { overdueMs: FROZEN_MS });
  /** @param {Api.Result<"GET /session">} data */
  const content = (data) => {
    // A certificate has no header that the broker could refuse.
    if (session.value?.principal && session.value.principal !== data.principal) {
      queueMicrotask(() => logOut(`The broker no longer knows you as ${session.value?.principal}.`));
      return null;
    }
    session.value = { ...data, isLost: Boolean(query.problem) };
    return data.principal === null ? html`<${Login} methods=${data.logins} />` : html`<${Shell} problem=${query.problem} />`;
  };
  return html`<${Loaded} query=${query}>${content}<//>`;
}

/** Nothing that one user has read stays for the next. */
function start() {
  render(null, document.body);
  resetOverlays();
  document.title = "mq";
  render(html`<${Session} />`, document.body);
}

start();
login.watch(() => {
  // The URL has what the user has searched for.
  if (!login.value.id) setQuery(Object.fromEntries(Object.keys(place.value.query).map((name) => [name, null])));
  start();
});

// The entry point: finds out who the user is, and shows the login or the console.
import { render } from "preact";
import { credentials, session } from "./lib/api.js";
import { html } from "./lib/html.js";
import { useQuery } from "./lib/query.js";
import { useStore } from "./lib/store.js";
import { Login } from "./shell/login.js";
import { Shell } from "./shell/shell.js";
import { Loaded } from "./ui/states.js";

/** Asking again and again also shows whether the broker still answers. */
function Session() {
  const query = useQuery("GET /session");
  return html`<${Loaded} query=${query}>
    ${(data) => {
      session.value = { ...data, isLost: Boolean(query.problem) };
      return data.principal === null ? html`<${Login} methods=${data.logins} />` : html`<${Shell} problem=${query.problem} />`;
    }}
  <//>`;
}

/** Nothing that one user has read stays for the next. */
const App = () => html`<${Session} key=${useStore(credentials)} />`;

render(html`<${App} />`, document.body);

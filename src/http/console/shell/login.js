// The login form.
import { useState } from "preact/hooks";
import { call } from "../lib/api.js";
import { base64Of, utf8 } from "../lib/bytes.js";
import { html } from "../lib/html.js";
import { logIn, login } from "../lib/login.js";
import { Button } from "../ui/basics.js";
import { Input, Switch, useForm } from "../ui/form.js";
import { Card } from "../ui/layout.js";
import { Notice, Refusal } from "../ui/states.js";

/** @type {(user: string, password: string) => string} Basic ends the name at the first colon; mq-authentication(7) has the form for such names. */
const basic = (user, password) => `Basic ${base64Of(utf8(`${user.includes(":") ? `:${encodeURIComponent(user)}` : user}:${password}`))}`;

/** @param {{methods: string[]}} props */
export function Login({ methods }) {
  const typed = methods.filter((method) => method !== "certificate");
  const [form, bind] = useForm({ method: typed[0], user: "", password: "", token: "" });
  const [problem, setProblem] = useState(/** @type {unknown} */ (null));

  /** @param {Event} event */
  function submit(event) {
    event.preventDefault();
    const header = form.method === "token" ? `Bearer ${form.token.trim()}` : basic(form.user, form.password);
    call("GET /session", {}, { header }).then(() => logIn(header), setProblem);
  }

  return html`<main class="login">
    <div class="brand"><img src="icon.svg" width="28" height="28" alt="" />mq</div>
    <${Card}>
      <form onSubmit=${submit}>
        <div><h1>Log in</h1><p class="muted">Use the login of your Kafka clients. Its ACLs apply here too.</p></div>
        ${login.value.reason && !problem && html`<${Notice}><strong>Your login has ended</strong><p>${login.value.reason}</p><//>`}
        ${typed.length > 1 &&
          html`<div><${Switch} label="Method" options=${{ password: "Password", token: "Token" }} ...${bind("method")} /></div>`}
        ${
          form.method === "password" &&
          html`<${Input} label="User" autocomplete="username" autofocus required ...${bind("user")} />
          <${Input} label="Password" type="password" autocomplete="current-password" required ...${bind("password")} />`
        }
        ${form.method === "token" && html`<${Input} label="Token" rows="4" required ...${bind("token")} />`}
        ${problem && html`<${Refusal} problem=${problem} />`}
        ${
          typed.length
            ? html`<${Button} type="submit" kind="primary">Log in<//>`
            : html`<${Notice}>This cluster takes only client certificates. Add yours to the browser, and load the page again.<//>`
        }
      </form>
    <//>
  </main>`;
}

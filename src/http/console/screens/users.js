// The users who log in with a password.
import { KeyRound, Plus, Trash2, UserRound } from "lucide";
import { exactName, mq } from "../lib/command.js";
import { html } from "../lib/html.js";
import { link } from "../lib/router.js";
import { Badge, Name } from "../ui/basics.js";
import { Action, DialogButton } from "../ui/dialog.js";
import { Input, useForm } from "../ui/form.js";
import { Card, Page } from "../ui/layout.js";
import { Empty } from "../ui/states.js";
import { column, FilterBox, List, minor, tools, useFilter } from "../ui/table.js";

const Password = (props) => html`<${Input} wide label="Password" type="password" autocomplete="new-password" ...${props} />`;

function AddUser() {
  const [form, bind] = useForm({ user: "", password: "" });
  return html`<${Action} guarded title="Add a user" verb="Add" route="POST /users" fields=${form.user && form.password ? form : null}
    command=${mq("user add", [form.user || "USER"])} done=${(/** @type {Api.User} */ { user }) => `Added the user ${exactName(user)}.`}>
    <${Input} wide label="Name" ...${bind("user")} /><${Password} ...${bind("password")} />
  <//>`;
}

/** @param {{user: string}} props */
function SetPassword({ user }) {
  const [{ password }, bind] = useForm({ password: "" });
  return html`<${Action} destructive guarded title="Change the password of ${user}" verb="Change" route="PUT /users/{user}/password"
    fields=${password ? { user, password } : null} command=${mq("user passwd", [user])} done="Changed the password of ${user}.">
    <p>Clients that use the old password can no longer log in. Those that are connected go on until they reconnect.</p>
    <${Password} ...${bind("password")} />
  <//>`;
}

/** @param {{user: string}} props */
const DeleteUser = ({ user }) =>
  html`<${Action} destructive guarded title="Delete the user ${user}?" verb="Delete" route="DELETE /users/{user}" fields=${{ user }}
    retype=${(/** @type {Api.Result<"DELETE /users/{user}">} */ { locks_out }) => locks_out && user}
    command=${mq("user delete", [user], { "--yes": true })} done="Deleted the user ${user}.">
    <p>The user can no longer log in. Its ACLs and quotas stay.</p>
    <p>Clients that are connected go on until they reconnect or must log in again. To stop them at once, take its rights away.</p>
  <//>`;

/** @type {import("../ui/table.js").Column<Api.User>[]} */
const COLUMNS = [
  column("User", ({ user }) => html`<${Name} to=${["clients", `User:${user}`]}>${exactName(user)}<//>`, "wide"),
  minor(column(
    "Mechanisms",
    ({ credentials }) =>
      html`<div class="row">
        ${credentials.map(({ mechanism, iterations }) => html`<${Badge} title="${iterations} iterations">${mechanism}<//>`)}
      </div>`,
  )),
  column("Permissions", ({ user }) => html`<a class="name" href=${link(["acls"], { filter: `User:${user}` })}>Show ACLs</a>`),
  tools(
    ({ user }) => html`
      <${DialogButton} kind="quiet" icon=${KeyRound} label="Change the password of ${user}"
        dialog=${html`<${SetPassword} user=${user} />`} />
      <${DialogButton} kind="quiet" icon=${Trash2} label="Delete ${user}" dialog=${html`<${DeleteUser} user=${user} />`} />
    `,
  ),
];

export function Users() {
  const actions = html`<${FilterBox} label="Filter users" />
  <${DialogButton} kind="primary" icon=${Plus} dialog=${html`<${AddUser} />`}>Add user<//>`;
  const empty = html`<${Empty} icon=${UserRound} title="No users"><p>Users log in with a password on a SASL listener.</p><//>`;
  return html`<${Page} title="Users" actions=${actions} command=${mq("user list")}>
    <${Card}><${List} route="GET /users" fields=${{ contains: useFilter() }} columns=${COLUMNS} empty=${empty} /><//>
  <//>`;
}

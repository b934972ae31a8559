// The box that finds a screen, a topic or a group by its name.
import { useLayoutEffect, useState } from "preact/hooks";
import { html } from "../lib/html.js";
import { useQuery, useSettled } from "../lib/query.js";
import { go, link } from "../lib/router.js";
import { Icon, Muted } from "../ui/basics.js";
import { closeDialog, Dialog } from "../ui/dialog.js";
import { SCREENS } from "./screens.js";

/** @param {string} text The name itself comes first, then the names that differ only in case, then the screens. */
function useChoices(text) {
  const contains = useSettled(text, 100);
  const { data } = useQuery(contains ? "GET /cluster/names" : null, { contains }, { everyMs: 0, keepsRows: true });
  const screens = Object.entries(SCREENS).map(([key, { title, icon }]) => ({ name: title, kind: "Screen", icon, path: [key] }));
  const named = /** @type {const} */ (["topics", "groups"]).flatMap((section) =>
    (text && data ? data[section] : []).map((name) => ({ name, kind: SCREENS[section].title, icon: SCREENS[section].icon, path: [section, name] })));
  const wanted = text.toLowerCase();
  /** @param {{name: string}} choice */
  const rank = ({ name }) => (name === text ? 0 : name.toLowerCase() === wanted ? 1 : 2);
  const choices = [...screens, ...named].filter(({ name }) => name.toLowerCase().includes(wanted)).sort((a, b) => rank(a) - rank(b));
  return { choices, silent: (text && data?.unavailable_brokers) || [] };
}

export function Jump() {
  const [text, setText] = useState("");
  const [cursor, setCursor] = useState(0);
  const { choices, silent } = useChoices(text.trim());
  const selected = Math.min(cursor, choices.length - 1);
  useLayoutEffect(() => void document.getElementById(`choice-${selected}`)?.scrollIntoView({ block: "nearest" }), [selected]);

  const choose = ({ path }) => {
    closeDialog();
    go(link(path));
  };
  const submit = (event) => {
    event.preventDefault();
    if (choices.length) choose(choices[selected]);
  };
  const move = (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step || !choices.length) return;
    event.preventDefault();
    setCursor((selected + step + choices.length) % choices.length);
  };
  const type = (event) => {
    setText(event.target.value);
    setCursor(0);
  };

  return html`<${Dialog} title="Jump to">
    <form onSubmit=${submit}>
      <input role="combobox" aria-label="A screen, topic or group" placeholder="A screen, topic or group" aria-expanded="true"
        aria-controls="choices" aria-activedescendant="choice-${selected}" spellcheck=${false} value=${text} onInput=${type}
        onKeyDown=${move} />
      <ul id="choices" class="choices" role="listbox">
        ${choices.map(
          (choice, at) => html`<li id="choice-${at}" role="option" aria-selected=${at === selected} onClick=${() => choose(choice)}>
            <${Icon} shape=${choice.icon} />${choice.name}<${Muted}>${choice.kind}<//>
          </li>`,
        )}
      </ul>
      ${silent.length > 0 && html`<p class="partial">Without the groups of ${silent.length > 1 ? "brokers" : "broker"} ${silent.join(", ")}.</p>`}
      ${!choices.length && html`<${Muted}>Nothing matches.<//>`}
    </form>
  <//>`;
}

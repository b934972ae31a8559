// The heat map of all topics.
import { mq } from "../lib/command.js";
import { html } from "../lib/html.js";
import { HeatMap } from "../parts/heat_map.js";
import { Page } from "../ui/layout.js";

export const Heat = () => html`<${Page} title="Heat map" command=${mq("leader hot")}><${HeatMap} /><//>`;

// The table of screens. The key is the first segment of the link, and `item` shows the links that have more segments.
import {
  Activity, ArrowLeftRight, BellOff, Cable, Flame, Gauge, History, Layers, MemoryStick, Plug, Server, ShieldCheck, Trash2, UserRound,
  UsersRound,
} from "lucide";
import { Acls } from "../screens/acls.js";
import { Brokers } from "../screens/brokers.js";
import { Client, Clients } from "../screens/clients.js";
import { Deleted } from "../screens/deleted.js";
import { Events } from "../screens/events.js";
import { Group } from "../screens/group.js";
import { Groups } from "../screens/groups.js";
import { Heat } from "../screens/heat.js";
import { Link, Links } from "../screens/links.js";
import { Overview } from "../screens/overview.js";
import { Quotas } from "../screens/quotas.js";
import { Resources } from "../screens/resources.js";
import { Silences } from "../screens/silences.js";
import { Topic } from "../screens/topic.js";
import { Topics } from "../screens/topics.js";
import { Transactions } from "../screens/transactions.js";
import { Users } from "../screens/users.js";

/** @typedef {(props: {path: string[]}) => unknown} Screen */

/** @type {Record<string, {title: string, icon: import("lucide").IconNode, heading?: string, screen: Screen, item?: Screen}>} */
export const SCREENS = {
  overview: { title: "Overview", icon: Activity, screen: Overview },
  topics: { heading: "Data", title: "Topics", icon: Layers, screen: Topics, item: Topic },
  groups: { title: "Groups", icon: UsersRound, screen: Groups, item: Group },
  transactions: { title: "Transactions", icon: ArrowLeftRight, screen: Transactions },
  heat: { title: "Heat map", icon: Flame, screen: Heat },
  deleted: { title: "Deleted", icon: Trash2, screen: Deleted },
  brokers: { heading: "Cluster", title: "Brokers", icon: Server, screen: Brokers },
  resources: { title: "Resources", icon: MemoryStick, screen: Resources },
  links: { title: "Links", icon: Cable, screen: Links, item: Link },
  clients: { title: "Clients", icon: Plug, screen: Clients, item: Client },
  events: { title: "Events", icon: History, screen: Events },
  silences: { title: "Silences", icon: BellOff, screen: Silences },
  users: { heading: "Access", title: "Users", icon: UserRound, screen: Users },
  acls: { title: "ACLs", icon: ShieldCheck, screen: Acls },
  quotas: { title: "Quotas", icon: Gauge, screen: Quotas },
};

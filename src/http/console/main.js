import { h, render } from "preact";

render(h("a", { href: "../openapi.json" }, "The API of mq"), document.body);

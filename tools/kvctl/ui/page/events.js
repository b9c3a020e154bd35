// A list of changed keys, each of which opens to the difference of its values at two revisions.
import { addressOf } from "./address.js";
import { readRecord } from "./api.js";
import { shown } from "./bytes.js";
import { diffElement } from "./diff.js";
import { action, counted, element } from "./dom.js";

// The values are read when it is opened.
export function differenceOf(key, summary, from, to, isOpen) {
  const details = element("details", {}, summary);
  details.addEventListener("toggle", action(async () => {
    const [before, after] = await Promise.all([from, to].map(revision => readRecord(key, revision)));
    details.append(diffElement(before?.value ?? null, after?.value ?? null));
    const place = { chosen: { name: key, isFolder: false } }, link = (text, fields) => element("a", { href: addressOf({ ...place, ...fields }) }, text);
    details.append(element("p", { className: "row quiet key-links" }, link("History of this key", { pane: "history" }),
      before && link("Value before", { at: from }), after && link("Value after", { at: to })));
  }), { once: true });
  details.open = isOpen;
  return details;
}

function eventElement({ key, kind, reason }, from, to, isOpen) {
  const summary = element("summary", {}, element("span", { className: `kind ${kind}` }, kind), shown(atob(key).slice(0, 300)),
    reason && element("span", { className: "quiet" }, `: ${reason}.`));
  return differenceOf(atob(key), summary, from, to, isOpen);
}

export function eventsElements({ events, count = 0 }, from, to, isOpen) {
  return [...events.map(event => eventElement(event, from, to, isOpen)),
    count > events.length && element("p", { className: "quiet" }, `and ${counted(count - events.length, "more key")}`)];
}

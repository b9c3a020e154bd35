// The views of leases, locks and members.
import { call } from "./api.js";
import { shown, sizeText } from "./bytes.js";
import { action, byId, counted, durationText, element, grouped, linkTo } from "./dom.js";
import { page } from "./state.js";

let loads = 0, skip = 0, drawn = "";

function table(titles, rows) {
  const cell = (content, index) => {
    const made = element("td", {}, element("div", {}, content));
    made.dataset.title = titles[index];
    return made;
  };
  return element("table", {}, element("thead", {}, element("tr", {}, ...titles.map(title => element("th", { scope: "col" }, title)))),
    element("tbody", {}, ...rows.map(row => element("tr", {}, ...row.map(cell)))));
}

const quiet = text => element("span", { className: "quiet" }, text);
const keyLink = (key, text = shown(atob(key).slice(0, 300))) => linkTo(text, () => page.choose(atob(key), false));
const listOf = (items, total) => element("ul", {}, ...[...items, total > items.length && quiet(`and ${grouped(total - items.length)} more`)]
  .filter(Boolean).map(item => element("li", {}, item)));

function paged(view, noun, { total = 0, pageSize }, content) {
  const turn = (label, to) => element("button", { disabled: to < 0 || to >= total, onclick: action(() => loadTable(view, to)) }, label);
  return [element("h2", {}, counted(total, noun)), total > 0 && content,
    (total > pageSize || skip > 0) && element("div", { className: "row" }, turn("Previous", skip - pageSize), turn("Next", skip + pageSize))];
}

function candidate({ key, value, lease, token }) {
  return element("span", {}, keyLink(key, value ? shown(atob(value)) : `lease ${lease}`), " ", quiet(`token ${token}`));
}

const views = {
  leases: reply => paged("leases", "lease", reply, table(["Lease", "TTL", "Left", "Keys"], reply.rows.map(row =>
    [element("code", {}, row.lease), durationText(row.granted), durationText(row.left), row.count ? listOf(row.keys.map(key => keyLink(key)), row.count) : quiet("none")]))),
  locks: reply => [...paged("locks", "lock", reply, table(["Name", "Holder", "Queue"], reply.rows.map(({ name, count, queue }) =>
    [shown(atob(name)), candidate(queue[0]), count > 1 ? listOf(queue.slice(1).map(candidate), count - 1) : quiet("empty")]))),
  element("p", { className: "quiet" }, "An election is a lock too, and its holder is the leader.")],
  members: ({ members, findings }) => [
    element("h2", {}, counted(members.length, "member")),
    table(["Name", "Role", "Lag", "Revision", "State size", "Release", "Endpoint"], members.map(member => [
      element("b", {}, member.name),
      element("span", { className: member.error || member.alarms ? "wrong" : "", title: member.error ?? "" }, [member.role ?? "unreachable", member.alarms].filter(Boolean).join(", ")),
      member.role === "witness" ? "" : member.lag === undefined ? "unknown" : `${grouped(member.lag)} ${member.lag === 1 ? "entry" : "entries"}`,
      member.revision && String(member.revision), member.version && sizeText(member.memory ?? 0), member.version, member.endpoint])),
    element("h2", {}, "Findings of kvctl doctor"),
    findings.length === 0 ? element("p", {}, "Nothing found.") : element("ul", { className: "findings" }, ...findings.map(({ kind, what, wayOut }) =>
      element("li", {}, element("b", { className: "wrong" }, kind), ` ${what}`, element("p", { className: "quiet" }, wayOut))))],
};

export function clearTable() {
  ++loads;
  skip = 0;
  drawn = "";
  byId("table").replaceChildren();
}

export async function loadTable(view, from = skip) {
  const number = ++loads, reply = await call(view, { skip: from }), main = byId("table");
  if (number !== loads || JSON.stringify(reply) === drawn || main.matches(":active")) return;
  [skip, drawn] = [from, JSON.stringify(reply)];
  const focused = [...main.querySelectorAll("button")].indexOf(document.activeElement);
  main.replaceChildren(...views[view](reply).filter(Boolean));
  main.querySelectorAll("button")[focused]?.focus({ preventScroll: true });
}

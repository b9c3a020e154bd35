// The views of leases, locks, members and their load.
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

const findingList = findings => element("ul", { className: "findings" }, ...findings.map(({ kind, what, wayOut }) =>
  element("li", {}, element("b", { className: "wrong" }, kind), ` ${what}`, element("p", { className: "quiet" }, wayOut))));

const shareTable = (title, shares) => table([title, "Calls a second", "Bytes a second"], shares.map(({ name, calls = 0, bytes = 0 }) =>
  [element("code", {}, shown(atob(name))), grouped(calls), sizeText(bytes)]));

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
    findings.length === 0 ? element("p", {}, "Nothing found.") : findingList(findings)],
  load: ({ queues, clients, prefixes, overload }) => [
    element("h2", {}, "Load of the last seconds"),
    overload ? findingList([overload]) : element("p", {}, "No call waits for long, and none is refused."),
    table(["Member", "Queued calls", "Longest wait", "Refused calls"], queues.map(({ name, error, calls = 0, waitMs = 0, refused = 0 }) => [element("b", {}, name),
      ...error ? [element("span", { className: "wrong", title: error }, "unreachable"), "", ""] : [grouped(calls), `${grouped(waitMs)} ms`, grouped(refused)]])),
    ...clients.length === 0 ? [element("p", { className: "quiet" }, "Root sees here which clients and keys have had calls lately.")]
      : [element("h2", {}, "By client"), shareTable("Client", clients), element("h2", {}, "By key prefix"), shareTable("Prefix", prefixes)]],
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

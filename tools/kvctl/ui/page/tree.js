// The tree of keys, and the results of a search in its place. Only one page of each open folder is loaded.
import { addressOf } from "./address.js";
import { call } from "./api.js";
import { bytesOf, shown, sizeText } from "./bytes.js";
import { action, byId, counted, element } from "./dom.js";
import { page, state } from "./state.js";

const RESULTS_MAX = 200;
const tree = byId("tree");
const folders = new Map();  // the open ones, by prefix
let rows = [], elements = new Map(), activeId = "", results = null, searches = 0, serial = 0;

function open(prefix) {
  if (!folders.has(prefix)) folders.set(prefix, { starts: [""], entries: [], next: "", sizes: new Map(), sizesDue: 0, loads: 0 });
}
open("");

async function load(prefix) {
  const folder = folders.get(prefix), number = ++folder.loads;
  const reply = await call("list", { prefix, from: folder.starts.at(-1), revision: state.at });
  if (number !== folder.loads) return;
  folder.entries = reply.entries.map(entry => ({ ...entry, name: atob(entry.name) }));
  folder.next = atob(reply.next ?? "");
  draw();
  measure(prefix, folder);
}

// A node counts every key for this, so it gets at most a twentieth of the time. The list reports any failure.
async function measure(prefix, folder) {
  if (state.at || folder.isMeasuring) return;
  if (performance.now() < folder.sizesDue) {
    clearTimeout(folder.timer);
    folder.timer = setTimeout(() => folders.get(prefix) === folder && measure(prefix, folder), folder.sizesDue - performance.now() + 1);
    return;
  }
  const begun = performance.now();
  folder.isMeasuring = true;
  const reply = await call("sizes", { prefix, from: folder.starts.at(-1), end: folder.next }).catch(() => ({ sizes: [] }));
  Object.assign(folder, { isMeasuring: false, sizesDue: performance.now() + 20 * (performance.now() - begun),
    sizes: new Map(reply.sizes.map(size => [atob(size.name), size.bytes])) });
  draw();
}

function* rowsOf(prefix, level) {
  const folder = folders.get(prefix);
  const turn = change => async () => {
    change();
    folder.sizesDue = 0;
    await load(prefix);
  };
  if (folder.starts.length > 1) yield { id: `<${prefix}`, level, label: "Previous page", turn: turn(() => folder.starts.pop()) };
  for (const { name, keys, leased, hasTtl } of folder.entries) {
    const size = state.at ? undefined : folder.sizes.get(name);
    const facts = [keys && counted(keys, "key"), leased && "leased", hasTtl && "TTL", size !== undefined && sizeText(size)].filter(Boolean).join(" · ");
    yield { id: (keys ? "d" : "k") + name, level, name, isFolder: Boolean(keys), facts, label: shown(name.slice(prefix.length, prefix.length + 300)) || "(this key)" };
    if (keys && folders.has(name)) yield* rowsOf(name, level + 1);
  }
  if (folder.next) yield { id: `>${prefix}`, level, label: "Next page", turn: turn(() => folder.starts.push(folder.next)) };
}

// Elements are kept, so that an update disturbs neither a click nor the scroll position.
export function draw() {
  rows = results ? results.keys.map(name => ({ id: `k${name}`, level: 0, name, isFolder: false, label: shown(name.slice(0, 300)) }))
    : [{ id: "d", level: 0, name: "", isFolder: true, label: "All keys" }, ...rowsOf("", 1)];
  if (!rows.some(row => row.id === activeId)) activeId = rows[0]?.id;
  const drawn = new Map();
  for (const row of rows) {
    const item = elements.get(row.id) ?? element("div", { role: "treeitem", id: `row-${++serial}` },
      element("span", { className: "label" }, row.label), element("span", { className: "quiet" }));
    Object.assign(item, { className: (row.turn ? "paging " : "") + (row.id === activeId ? "active" : ""), ariaLevel: row.level + 1,
      ariaExpanded: row.isFolder ? folders.has(row.name) : null, onclick: () => activate(row),
      ariaSelected: row.name === state.chosen.name && row.isFolder === state.chosen.isFolder });
    item.firstChild.textContent = row.label;
    item.lastChild.textContent = row.facts ?? "";
    item.style.setProperty("--level", row.level);
    drawn.set(row.id, item);
  }
  const items = [...drawn.values()];
  if (items.length !== tree.childElementCount || items.some((item, index) => tree.children[index] !== item)) tree.replaceChildren(...items);
  elements = drawn;
  const filter = { text: bytesOf(byId("search").value), deletions: true };
  Object.assign(byId("search-deleted"), { hidden: !results, href: addressOf({ chosen: { name: "", isFolder: true }, filter }) });
  tree.setAttribute("aria-activedescendant", drawn.get(activeId)?.id ?? "");
  byId("tree-note").textContent = results?.note ?? (rows.length > 1 ? "" : state.at ? "There were no keys." : "There are no keys yet.");
}

function close(prefix) {
  for (const other of [...folders.keys()]) if (other && other.startsWith(prefix)) folders.delete(other);
}

// A folder is chosen by the first click, and closed by the second. On a phone the tree stays until that second one.
const activate = action(async row => {
  activeId = row.id;
  if (row.turn) return row.turn();
  if (!row.isFolder) return page.choose(row.name, false);
  const wasChosen = state.chosen.isFolder && state.chosen.name === row.name, wasOpen = folders.has(row.name);
  if (wasChosen && wasOpen && row.name) close(row.name);
  else open(row.name);
  await Promise.all([wasOpen || load(row.name), page.choose(row.name, true, { staysInTree: !(wasChosen && wasOpen) })]);
});

const onKey = action(async key => {
  const index = rows.findIndex(row => row.id === activeId), row = rows[index];
  const target = { ArrowDown: index + 1, ArrowUp: index - 1, Home: 0, End: rows.length - 1 }[key];
  if (target !== undefined) activeId = rows[target]?.id ?? activeId;
  else if (key === "Enter" || key === " ") await activate(row);
  else if (key === "ArrowLeft" && row.isFolder && row.name && folders.has(row.name)) close(row.name);
  else if (key === "ArrowLeft") activeId = rows.slice(0, index).findLast(other => other.level < row.level)?.id ?? activeId;
  else if (row.isFolder) {
    open(row.name);
    await load(row.name);
  }
  draw();
  elements.get(activeId)?.scrollIntoView({ block: "nearest" });
});
tree.onkeydown = event => {
  if (!/^(Arrow\w+|Home|End|Enter| )$/.test(event.key) || event.altKey || rows.length === 0) return;
  event.preventDefault();
  onKey(event.key);
};

async function search() {
  const text = bytesOf(byId("search").value), number = ++searches, keys = [];
  if (!text) results = null;
  for (let from = ""; text;) {
    const reply = await call("search", { text, from, revision: state.at });
    if (number !== searches) return;
    keys.push(...reply.keys.map(key => atob(key)));
    from = atob(reply.next ?? "");
    const isFull = keys.length >= RESULTS_MAX;
    results = { keys: keys.slice(0, RESULTS_MAX), note: !from ? `${counted(keys.length, "key")} found.` : isFull ? `The first ${RESULTS_MAX} keys. Type more to narrow the search.` : "Searching…" };
    if (!from || isFull) break;
    draw();
  }
  draw();
}

let typing;
byId("search").oninput = () => {
  ++searches;
  clearTimeout(typing);
  typing = setTimeout(action(() => byId("search").value ? search() : refreshTree(true)), 200);
};
byId("search").onkeydown = event => {
  if (event.key === "ArrowDown" || event.key === "Enter") tree.focus();
};

// A search reads all key names, so only the user's own actions repeat it.
export async function refreshTree(isByUser) {
  if (isByUser) await search();
  if (!results) await Promise.all([...folders.keys()].map(load));
}

export function scrollToChosen() {
  tree.querySelector("[aria-selected=true]")?.scrollIntoView({ block: "nearest" });
}

export function reveal(key) {
  for (let end = key.indexOf("/"); end >= 0; end = key.indexOf("/", end + 1)) open(key.slice(0, end + 1));
}

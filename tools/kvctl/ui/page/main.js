// Joins the parts, and keeps what is visible up to date. The page asks once a second instead of watching, so its
// work does not depend on the rate of changes.
import { call } from "./api.js";
import { bytesOf, shown, textOf } from "./bytes.js";
import { action, ask, byId, element, press, timeText } from "./dom.js";
import { clearHistory, loadHistory } from "./history.js";
import { revertTo } from "./revert.js";
import { page, state } from "./state.js";
import { clearTable, loadTable } from "./tables.js";
import { draw, refreshTree, reveal } from "./tree.js";
import { clearValue, loadValue, mayLeaveValue } from "./value.js";

const slider = byId("slider");
let view = "keys", pane = "history", shownRevision = 0;

async function loadState() {
  const { cluster, user, readOnly, oldest, revision } = await call("state");
  Object.assign(state, { oldest, revision: Math.max(revision, state.revision), readOnly: Boolean(readOnly) });
  byId("who").textContent = [cluster, user, readOnly && "read-only"].filter(Boolean).join(" · ");
  document.title = `kvbus: ${cluster}`;
  document.body.classList.toggle("read-only", state.readOnly);
  if (slider.matches(":active")) return;
  Object.assign(slider, { min: oldest, max: state.revision });
  slider.value = state.at || state.revision;
  if (!state.at) byId("moment").textContent = `Now, at revision ${state.revision}`;
}

function layOut() {
  const { name, isFolder } = state.chosen, shownPane = isFolder ? "history" : pane;
  press(byId("views"), "view", view);
  press(byId("panes"), "pane", shownPane);
  byId("keys").hidden = view !== "keys";
  byId("table").hidden = view === "keys";
  byId("name").textContent = shown(name) || "All keys";
  byId("panes").firstChild.hidden = isFolder;
  byId("value").hidden = shownPane !== "value";
  byId("history").hidden = shownPane !== "history";
  Object.assign(byId("revert"), { hidden: !state.at, textContent: `Revert to revision ${state.at}` });
  byId("now").disabled = !state.at;
  byId("new").disabled = state.at > 0;
  document.body.classList.toggle("past", state.at > 0);
}

function loadDetail(isUpdate) {
  return Promise.all([state.chosen.isFolder || loadValue({ isUpdate }), byId("history").hidden || loadHistory({ isUpdate })]);
}

async function showView(next) {
  if (view !== next) clearTable();
  view = next;
  layOut();
  await (view === "keys" ? page.refresh() : loadTable(view));
}

page.refresh = async () => {
  await loadState();
  shownRevision = state.revision;
  await Promise.all([refreshTree(true), loadDetail(false)]);
};

page.choose = async (name, isFolder, { staysInTree } = {}) => {
  if (!await mayLeaveValue()) return;
  state.chosen = { name, isFolder };
  if (!isFolder) pane = "value";
  byId("keys").classList.toggle("shows-detail", !staysInTree);
  clearValue();
  clearHistory();
  if (view !== "keys") {
    reveal(name);
    return showView("keys");
  }
  layOut();
  draw();
  await loadState();
  await loadDetail(false);
};

page.travel = async revision => {
  if (await mayLeaveValue()) state.at = revision;
  const { at } = state, label = `The past, at revision ${at}`;
  clearHistory();
  layOut();
  if (at) byId("moment").textContent = label;
  const [{ time }] = await Promise.all([at ? call("time", { revision: at }) : {}, page.refresh()]);
  if (time && at === state.at) byId("moment").textContent = `${label} of ${timeText(time)}`;
};

// A view that is slow to load gets at most a fifth of the time.
async function keepUpToDate() {
  const begun = performance.now();
  try {
    if (!document.hidden) await update();
    byId("outage").hidden = true;
  } catch (error) {
    Object.assign(byId("outage"), { textContent: error.message, hidden: false });
  }
  setTimeout(keepUpToDate, byId("outage").hidden ? Math.min(Math.max(1000, 4 * (performance.now() - begun)), 10000) : 1000);
}

// The members matter most while there is no leader to tell the revision.
async function update() {
  if (view !== "keys") return loadTable(view);
  await loadState();
  if (state.at && state.at < state.oldest) throw new Error(`Revision ${state.at} has been compacted meanwhile.`);
  const { revision } = state;
  if (state.at || revision === shownRevision) return;
  await Promise.all([refreshTree(false), loadDetail(true)]);
  shownRevision = revision;
}

for (const button of byId("views").children) button.onclick = action(() => showView(button.dataset.view));
for (const button of byId("panes").children) {
  button.onclick = action(async () => {
    pane = button.dataset.pane;
    layOut();
    if (pane === "history") await loadHistory({});
  });
}
byId("back").onclick = () => {
  byId("keys").classList.remove("shows-detail");
  byId("tree").focus();
};
byId("new").onclick = action(async () => {
  const { name } = state.chosen, folder = textOf(name.slice(0, name.lastIndexOf("/") + 1)) ?? "";
  const field = element("input", { type: "text", value: folder, ariaLabel: "Key", spellcheck: false, autocapitalize: "off" });
  if (!await ask("New key", [field], "Continue") || !field.value) return;
  reveal(bytesOf(field.value));
  await page.choose(bytesOf(field.value), false);
  byId("editor").focus();
});
byId("revert").onclick = action(() => revertTo(state.at));
byId("now").onclick = action(() => page.travel(0));
slider.oninput = () => { byId("moment").textContent = `The past, at revision ${slider.valueAsNumber}`; };
slider.onchange = action(() => page.travel(slider.value === slider.max ? 0 : slider.valueAsNumber));
byId("theme").onclick = () => {
  const { dataset } = document.documentElement;
  dataset.theme = (dataset.theme ? dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches) ? "light" : "dark";
};
addEventListener("keydown", event => {
  if (event.key !== "/" || event.target.matches("input, textarea") || view !== "keys") return;
  event.preventDefault();
  byId("search").focus();
});

action(() => showView("keys"))().then(keepUpToDate);

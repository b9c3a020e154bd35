// The difference between two values: line by line for text, and otherwise as kvctl finds it.
import { bytesOf, indentedJson, shownLines, textOf, visibleLines } from "./bytes.js";
import { decode, decodedElement, fieldDiffElement, mayBeKubernetes } from "./decoded.js";
import { counted, element } from "./dom.js";

const CONTEXT = 2, LINES_MAX = 400, LINE_LENGTH_MAX = 1000, CELLS_MAX = 1e6;

// Null stands for a missing key. Values that differ only in white space stay as they are.
function linesOf(values) {
  let texts = values.map(value => textOf(value ?? "") ?? shownLines(value));
  const indented = texts.map(text => text.includes("\n") ? text : indentedJson(text) ?? text);
  if (indented[0] !== indented[1]) texts = indented;
  return texts.map((text, side) => values[side] === null ? [] : text.split("\n"));
}

// By the longest common subsequence, where that is cheap enough.
function editsOf(before, after) {
  const width = after.length + 1, edits = [];
  const common = (before.length + 1) * width <= CELLS_MAX ? new Uint32Array((before.length + 1) * width) : null;
  for (let i = before.length - 1; common && i >= 0; --i)
    for (let j = after.length - 1; j >= 0; --j)
      common[i * width + j] = before[i] === after[j] ? common[(i + 1) * width + j + 1] + 1
        : Math.max(common[(i + 1) * width + j], common[i * width + j + 1]);
  for (let i = 0, j = 0; i < before.length || j < after.length;) {
    if (common && before[i] === after[j]) edits.push([" ", before[i++], j++]);
    else if (i < before.length && (!common || j === after.length || common[(i + 1) * width + j] >= common[i * width + j + 1])) edits.push(["-", before[i++]]);
    else edits.push(["+", after[j++]]);
  }
  return edits;
}

function lineElement([sign, line]) {
  const text = visibleLines(line.slice(0, LINE_LENGTH_MAX)) + (line.length > LINE_LENGTH_MAX ? "…" : "");
  return element({ "-": "del", "+": "ins", " ": "span" }[sign], {}, `${sign} ${text}`);
}

function lineDiffElement(beforeValue, afterValue) {
  const [before, after] = linesOf([beforeValue, afterValue]), shorter = Math.min(before.length, after.length);
  let head = 0, tail = 0;
  while (head < shorter && before[head] === after[head]) ++head;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) ++tail;
  const same = lines => lines.map(line => [" ", line]);
  const edits = [...same(before.slice(0, head)), ...editsOf(before.slice(head, before.length - tail), after.slice(head, after.length - tail)),
    ...same(before.slice(before.length - tail))];
  const isNearChange = index => edits.slice(Math.max(index - CONTEXT, 0), index + CONTEXT + 1).some(([sign]) => sign !== " ");
  const diff = element("pre", { className: "diff", tabIndex: 0 });
  let left = 0;
  const noteLeft = () => left > 0 && diff.append(element("span", { className: "quiet" }, `  … ${counted(left, "line")}`));
  edits.forEach((edit, index) => {
    if (diff.childElementCount >= LINES_MAX || !isNearChange(index)) return ++left;
    noteLeft();
    left = 0;
    diff.append(lineElement(edit));
  });
  noteLeft();
  return diff;
}

// `draw` gets the value, or the text of a Kubernetes object in its place.
function readableElement(value, draw) {
  return !mayBeKubernetes(value) ? draw(value) : decodedElement(async secrets => {
    const decoded = await decode(value, secrets);
    return { ...decoded, content: draw(decoded ? bytesOf(decoded.text.trimEnd()) : value) };
  });
}

export function diffElement(before, after) {
  if (before === after) return element("p", { className: "quiet" }, "The value is the same.");
  if (before === null) return readableElement(after, value => lineDiffElement(null, value));
  if (after === null) return readableElement(before, value => lineDiffElement(value, null));
  const isText = value => !mayBeKubernetes(value) && textOf(value) !== null;
  return isText(before) && isText(after) ? lineDiffElement(before, after) : fieldDiffElement(before, after);
}

export function versionElement(title, value) {
  return element("div", {}, element("p", { className: "quiet" }, title),
    readableElement(value ?? "(no such key)", bytes => element("pre", { className: "version", tabIndex: 0 }, shownLines(bytes.slice(0, 4000)))));
}

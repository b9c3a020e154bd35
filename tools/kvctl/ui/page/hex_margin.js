// The offset and the text of each visible line of the hex editor, beside it.
import { bytesOfHex } from "./bytes.js";
import { byId } from "./dom.js";

const LINES_MAX = 200;
const field = byId("editor"), margin = byId("hex-margin");

function draw() {
  if (margin.hidden) return;
  const height = parseFloat(getComputedStyle(field).lineHeight), first = Math.floor(field.scrollTop / height), lines = field.value.split("\n", first + LINES_MAX);
  let offset = lines.slice(0, first).join("").replace(/\s/g, "").length >> 1;
  margin.firstChild.textContent = lines.slice(first).map(line => {
    const bytes = bytesOfHex(line) ?? "", start = offset;
    offset += bytes.length;
    return `${String(start).padStart(7)}  ${bytes.replace(/[^ -~]/g, "·")}`;
  }).join("\n");
  margin.firstChild.style.translate = `0 ${first * height - field.scrollTop}px`;
}

export function showHexMargin(isShown) {
  margin.hidden = !isShown;
  field.wrap = isShown ? "off" : "soft";
  draw();
}
field.addEventListener("scroll", draw);
field.addEventListener("input", draw);

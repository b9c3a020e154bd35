// Kubernetes objects, which kvctl decodes for the page, and differences by field.
import { call } from "./api.js";
import { visible } from "./bytes.js";
import { action, counted, element, linkTo } from "./dom.js";

// This only saves calls; kvctl decides.
export const mayBeKubernetes = bytes => bytes.startsWith("k8s\0") || bytes.startsWith("k8s:enc:") || (/^\s*\{/.test(bytes) && bytes.includes('"apiVersion"'));

// Resolves to { title, text, note, hidden }, or to null for a value that is not Kubernetes'.
export async function decode(value, secrets = false) {
  const reply = mayBeKubernetes(value) ? await call("decode", { value, secrets }) : {};
  return reply.title ? reply : null;
}

// Fills itself with the `content` that `load(secrets)` resolves to, below its title. Secrets stay hidden until a click.
export function decodedElement(load) {
  const box = element("div", { className: "decoded" });
  const fill = async secrets => {
    const { title, note, hidden, content } = await load(secrets);
    box.replaceChildren(element("p", { className: "row quiet" }, title && element("b", {}, visible(title)), note && visible(note),
      hidden && linkTo("Show secret data", () => fill(true))), content);
  };
  action(fill)(false);
  return box;
}

export function fieldDiffElement(before, after) {
  return decodedElement(async secrets => {
    const reply = await call("diff", { before, after, secrets });
    const lines = reply.parts.flatMap(part => [part.place && element("span", {}, visible(part.place)),
      part.before && element("del", {}, `- ${visible(part.before)}`), part.after && element("ins", {}, `+ ${visible(part.after)}`)]);
    return { ...reply, content: element("pre", { className: "diff", tabIndex: 0 }, ...lines,
      reply.omitted && element("span", { className: "quiet" }, `… ${counted(reply.omitted, "more difference")}`)) };
  });
}

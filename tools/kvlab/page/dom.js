// Elements from text and numbers. Nothing here parses markup, so a story's words stay words.

export const byId = id => document.getElementById(id);

// A property is a listener (onclick), a CSS variable (--term) or an attribute; null and false remove one.
export function update(node, properties) {
  for (const [name, value] of Object.entries(properties)) {
    if (name.startsWith('on')) node[name] = value;
    else if (name.startsWith('--')) node.style.setProperty(name, value);
    else if (value === null || value === false) node.removeAttribute(name);
    else if (node.getAttribute(name) !== String(value)) node.setAttribute(name, value);
  }
  return node;
}

function filled(node, properties, children) {
  node.append(...children.flat().filter(child => child));
  return update(node, properties);
}

export const html = (tag, properties = {}, ...children) => filled(document.createElement(tag), properties, children);
export const svg = (tag, properties = {}, ...children) =>
  filled(document.createElementNS('http://www.w3.org/2000/svg', tag), properties, children);

export function setText(node, text) {
  if (node.textContent !== text) node.textContent = text;
}

export const classes = names => Object.keys(names).filter(name => names[name]).join(' ');
export const termColor = term => term ? `var(--term-${(term - 1) % 4 + 1})` : 'var(--quiet)';
export const seconds = microseconds => (Math.floor(microseconds / 1000) / 1000).toFixed(3);

export function shortened(text, length) {
  const characters = [...text];
  return characters.length > length ? characters.slice(0, length - 1).join('') + '…' : text;
}

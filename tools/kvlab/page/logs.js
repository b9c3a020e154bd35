// The logs: a row for each node and a column for each index, so that a difference is a column.
import {byId, html, termColor} from './dom.js';

const columnsMax = 24;
const stateWords = {committed: 'committed', stored: 'on disk', writing: 'on its way to the disk'};

// Of a live node, and of what a snapshot brought, only the place is known.
function cell(node, index) {
  if (index > node.last) return html('td');
  const {term, text} = node.log.get(index) ?? {text: index <= node.snapshot ? 'snapshot' : ''};
  const state = index > node.durable ? 'writing' : index <= node.commit ? 'committed' : 'stored';
  const title = `Entry ${index}${term ? ` of term ${term}` : ''}, ${stateWords[state]}`;
  return html('td', {class: state, '--term': termColor(term), title}, term && html('b', {}, String(term)), text);
}

export function drawLogs(nodes) {
  const last = Math.max(3, ...nodes.map(node => node.last)), first = Math.max(1, last - columnsMax + 1);
  const indexes = Array.from({length: last - first + 1}, (_, i) => first + i);
  const head = html('tr', {}, html('th', {}, html('span', {class: 'unseen'}, 'Node')), indexes.map(index => html('th', {scope: 'col'}, String(index))));
  const rows = nodes.map((node, i) => html('tr', {}, html('th', {scope: 'row'}, `node ${i + 1}`), indexes.map(index => cell(node, index))));
  const frame = byId('log-table');
  frame.replaceChildren(html('table', {}, head, rows));
  frame.scrollLeft = frame.scrollWidth;
}

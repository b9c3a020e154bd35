// One message in the picture: a block for entries, a sign for a question or an answer, a dot for the rest.
import {classes, shortened, svg, termColor, update} from './dom.js';

const heldAt = 0.4;   // of its way
const lostAt = 0.45;

function signOf({type, agrees}) {
  if (type === 'vote' || type === 'pre-vote') return '?';
  return typeof agrees === 'boolean' ? (agrees ? '✓' : '✕') : '';
}

export const describe = flight => `${flight.type} from node ${flight.from} to node ${flight.to}${flight.text ? `: ${flight.text}` : ''}`;

export function newFlight(flight) {
  const text = shortened(flight.text, 16), sign = signOf(flight), width = 14 + 6.4 * text.length;
  const body = text ? svg('rect', {class: 'body', x: -width / 2, y: -9, width, height: 18, rx: flight.client ? 9 : 4})
                    : svg('circle', {class: 'body', r: sign ? 8.5 : flight.type.startsWith('heartbeat') ? 2.2 : 3.5});
  return svg('g', {
    class: classes({message: true, 'of-client': flight.client, open: flight.type?.startsWith('pre-'), held: flight.fate === 'held'}),
    '--term': termColor(flight.term),
    'aria-label': flight.client ? null : `Message: ${describe(flight)}`,
  }, svg('circle', {class: 'grip', r: 13}), body, svg('text', {}, text || sign), svg('path', {class: 'cross', d: 'M-8-8 8 8M8-8-8 8'}));
}

// How far it has come, from 0 to 1.
function wayOf(flight, time, usualTime) {
  if (flight.fate === 'held') return Math.min(heldAt, (time - flight.at) / usualTime);
  const share = (Math.min(time, flight.droppedAt) - flight.at) / (flight.until - flight.at);
  if (flight.fate === 'lost') return Math.min(lostAt, share * 2 * lostAt);
  return flight.wasHeld ? heldAt + (1 - heldAt) * share : share;
}

// The way bends a little, so that messages in opposite directions pass each other.
export function drawFlight(group, flight, {nodes, clients, radius}, time, usualTime) {
  const [from, to] = [flight.from, flight.to].map(node => node ? nodes[node - 1] : clients.get(flight.client));
  if (!from || !to) return;
  const way = wayOf(flight, time, usualTime);
  const dx = to.x - from.x, dy = to.y - from.y, length = Math.hypot(dx, dy) || 1, rim = radius + 10;
  const along = (rim + (length - 2 * rim) * way) / length, aside = 10 * Math.sin(Math.PI * along) / length;
  const x = from.x + dx * along - dy * aside, y = from.y + dy * along + dx * aside;
  group.classList.toggle('lost', time >= flight.droppedAt || (flight.fate === 'lost' && way >= lostAt));
  update(group, {transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})`});
}

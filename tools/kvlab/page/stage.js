// The picture: nodes in a ring, the lines between them, clients below, and messages on their way.
import {byId, classes, setText, shortened, svg, termColor, update} from './dom.js';
import {layOut} from './layout.js';
import {drawFlight, newFlight} from './flight.js';
import {isCutOff, isUp, linkState} from './run.js';

const roleWords = {follower: 'follower', asking: 'asks around', candidate: 'candidate', leader: 'leader'};
const processWords = {absent: 'spare', paused: 'stopped', off: 'off', removed: 'has left', silent: 'no answer'};
const diskWords = {slow: 'slow disk', stalled: 'disk hangs', full: 'disk full', lost: 'disk lost'};

function roleText(state, number) {
  const node = state.nodes[number - 1];
  const role = node.learners.includes(number) ? 'learner' : roleWords[node.role];
  const trouble = diskWords[node.disk] ?? (isUp(node) && isCutOff(state, number) && 'cut off');
  return [processWords[node.process] ?? role, trouble].filter(Boolean).join(', ');
}

function holdsText(run, node, number, time) {
  if (node.process === 'absent') return '';
  const term = `term ${node.term}`;
  if (run.isLive) return node.term ? `${node.name} · ${term}` : node.name;
  if (isUp(node) && node.role === 'candidate')
    return `${term} · ${run.votesFor(number, node.term, time)} of ${(node.voters.length >> 1) + 1} votes`;
  if (run.changesMembers && node.outgoing.length) return `${node.voters.join(' ')} and ${node.outgoing.join(' ')}`;
  if (run.changesMembers && node.voters.length) return `voters ${node.voters.join(' ')}`;
  return node.keys ? `${term} · ${node.keys}` : term;
}

export class Stage {
  chosen = null;  // the element whose acts are shown
  #onChoose;
  #run;
  #layout;
  #nodes;
  #links;
  #clients;
  #flights = new Map();
  #flightLayer;

  // `onChoose` gets {node}, {link: [a, b]}, {client} or {flight}, and its element.
  constructor(onChoose) { this.#onChoose = onChoose; }

  // For another run, or another size. Elements stand in the order in which Tab should reach them.
  build(run) {
    this.#run = run;
    const layout = this.#layout = layOut(byId('stage').getBoundingClientRect(), run.nodes, run.clientNumbers);
    this.#nodes = layout.nodes.map((place, i) => this.#newNode(place, i + 1));
    this.#links = layout.nodes.flatMap((_, a) => layout.nodes.slice(a + 1).map((_, b) => this.#newLink(a + 1, a + b + 2)));
    this.#clients = [...layout.clients].map(([number, place]) => this.#newClient(place, number));
    this.#flights.clear();
    this.#flightLayer = svg('g');
    byId('picture').replaceChildren(...[this.#links, this.#nodes, this.#clients].flat().map(part => part.group), this.#flightLayer);
  }

  draw(state, time) {
    for (const node of this.#nodes) this.#drawNode(node, state, time);
    for (const link of this.#links) this.#drawLink(link, state);
    for (const client of this.#clients) this.#drawClient(client, state);
    this.#drawFlights(time);
  }

  #choosable(group, what) {
    if (this.#run.isLive) return update(group, {role: 'img'});
    const choose = () => this.#onChoose(what, group);
    const onkeydown = event => {
      if (event.key !== 'Enter') return;
      event.preventDefault();
      choose();
    };
    return update(group, {role: 'button', tabindex: 0, onclick: choose, onkeydown});
  }

  #newNode({x, y}, number) {
    const {radius} = this.#layout;
    const parts = {
      timer: svg('circle', {class: 'timer', r: radius + 6, transform: 'rotate(-90)', pathLength: 1}),
      ballot: svg('g', {class: 'ballot', transform: `translate(${radius} ${-0.8 * radius})`},
                  svg('rect', {x: -16, y: -10, width: 32, height: 20, rx: 10}), svg('text')),
      role: svg('text', {class: 'role', y: radius + 19}),
      holds: svg('text', {class: 'holds', y: radius + 35}),
    };
    const group = svg('g', {id: `node-${number}`, transform: `translate(${x} ${y})`},
                      svg('circle', {class: 'track', r: radius + 6}), svg('circle', {class: 'disc', r: radius}),
                      svg('text', {class: 'number'}, String(number)), Object.values(parts));
    return {number, group: this.#choosable(group, {node: number}), ...parts};
  }

  #drawNode({number, group, timer, ballot, role, holds}, state, time) {
    const node = state.nodes[number - 1], words = [roleText(state, number), holdsText(this.#run, node, number, time)];
    update(group, {
      class: classes({node: true, [isUp(node) ? node.role : 'down']: true, chosen: group === this.chosen}),
      '--term': termColor(node.term),
      'aria-label': `Node ${number}: ${words.join(', ')}`,
    });
    setText(role, words[0]);
    setText(holds, shortened(words[1], this.#layout.lettersUnderNode));
    const left = node.process === 'running' && node.timeout ? (node.timeout - time) / this.#run.electionTimeoutMax : 0;
    update(timer, {'stroke-dasharray': `${Math.max(0, left).toFixed(3)} 1`});
    update(ballot, {display: isUp(node) && node.vote && !node.leader ? null : 'none'});
    setText(ballot.lastChild, `✓ ${node.vote}`);
  }

  #newLink(a, b) {
    const [from, to] = [a, b].map(number => this.#layout.nodes[number - 1]);
    const ends = {x1: from.x, y1: from.y, x2: to.x, y2: to.y};
    const arrow = svg('path', {class: 'arrow', d: 'M-5-5 6 0-5 5z'});
    const group = svg('g', {id: `link-${a}-${b}`}, svg('line', {class: 'wire', ...ends}), svg('line', {class: 'grip', ...ends}), arrow);
    return {a, b, from, to, arrow, group: this.#choosable(group, {link: [a, b]})};
  }

  #drawLink({a, b, from, to, arrow, group}, state) {
    const ways = [linkState(state, a, b), linkState(state, b, a)], cuts = ways.filter(way => way === 'cut').length;
    const kind = cuts === 2 ? 'cut' : cuts === 1 ? 'one-way' : ways.includes('clogged') ? 'clogged' : 'open';
    const degrees = Math.atan2(to.y - from.y, to.x - from.x) * 180 / Math.PI + (ways[0] === 'cut' ? 180 : 0);
    update(group, {
      class: classes({link: true, [kind]: true, chosen: group === this.chosen}),
      display: [a, b].some(number => ['absent', 'removed'].includes(state.nodes[number - 1].process)) ? 'none' : null,
      'aria-label': `Line between nodes ${a} and ${b}: ${kind}`,
    });
    update(arrow, {transform: `translate(${(from.x + to.x) / 2} ${(from.y + to.y) / 2}) rotate(${degrees})`});
  }

  #newClient({x, y}, number) {
    const width = this.#layout.clientWidth;
    const asks = svg('text', {class: 'asks', y: -9}), hears = svg('text', {class: 'hears', y: 9});
    const group = svg('g', {id: `client-${number}`, transform: `translate(${x} ${y})`},
                      svg('rect', {x: -width / 2, y: -21, width, height: 42, rx: 10}), asks, hears);
    return {number, asks, hears, group: number <= this.#run.clients ? this.#choosable(group, {client: number}) : group};
  }

  #drawClient({number, group, asks, hears}, state) {
    const call = state.calls.get(number), letters = Math.max(2, Math.floor(this.#layout.clientWidth / 7));
    const words = [`client ${number}${call ? `: ${call.asked}` : ''}`, call ? call.heard ?? 'waits …' : 'is quiet'];
    update(group, {
      class: classes({client: true, waiting: call && !('heard' in call), refused: call?.ok === false, chosen: group === this.chosen}),
      'aria-label': words.join(', '),
    });
    setText(asks, shortened(words[0], letters));
    setText(hears, shortened(words[1], letters));
  }

  // Each flight keeps its element, so that the focus stays on it.
  #drawFlights(time) {
    const underWay = new Set(this.#run.flightsAt(time));
    for (const [flight, group] of this.#flights) {
      if (underWay.has(flight)) continue;
      group.remove();
      this.#flights.delete(flight);
    }
    for (const flight of underWay) {
      if (!this.#flights.has(flight)) {
        const group = this.#flightLayer.appendChild(newFlight(flight));
        this.#flights.set(flight, flight.client || flight.fate === 'lost' ? group : this.#choosable(group, {flight}));
      }
      const group = this.#flights.get(flight);
      drawFlight(group, flight, this.#layout, time, this.#run.flightTime);
      group.classList.toggle('chosen', group === this.chosen);
    }
  }
}

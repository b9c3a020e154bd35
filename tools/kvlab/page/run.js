// A recording of kvlab (README.md has its form), and the cluster at any moment of it. Times are microseconds.
import {Pace} from './pace.js';

const upkeep = new Set(['greeting', 'state-check', 'state-report']);

const newNode = () => ({
  process: 'absent', disk: 'good', role: 'follower', term: 0, vote: 0, leader: 0, timeout: 0, keys: '', name: '',
  last: 0, durable: 0, commit: 0, snapshot: 0, voters: [], outgoing: [], learners: [], log: new Map(),
});

export const isUp = node => node.process === 'running' || node.process === 'paused';

// What moves in the picture. One message of the recording is one flight for each of its arrivals.
function flightsOf(events) {
  const flights = [], byNumber = new Map();
  for (const [kind, at, ...fields] of events) {
    if (kind === 'message') {
      const [number, from, to, type, term, agrees, text, arrivals, isHeld, resumes] = fields;
      if (upkeep.has(type)) continue;
      const fate = isHeld ? 'held' : arrivals.length ? 'arrives' : 'lost';
      const copies = (arrivals.length ? arrivals : [Infinity]).map(until =>
        ({at, until, number, from, to, type, term, agrees, text, fate, wasHeld: resumes > 0, droppedAt: Infinity}));
      for (const held of byNumber.get(resumes) ?? []) held.until = at;
      byNumber.set(number, copies);
      flights.push(...copies);
    } else if (kind === 'drop') {
      for (const flight of byNumber.get(fields[0]) ?? []) flight.droppedAt = Math.min(flight.droppedAt, at);
    } else if (kind === 'request' || kind === 'reply') {
      const [client, node, text, until] = fields;
      flights.push({at, until, client, [kind === 'request' ? 'to' : 'from']: node, text, fate: 'arrives', droppedAt: Infinity});
    }
  }
  return flights;
}

function medianFlightTime(flights) {
  const times = flights.filter(flight => flight.fate === 'arrives').map(flight => flight.until - flight.at);
  return Math.max(1, times.sort((a, b) => a - b)[times.length >> 1] ?? 10_000);
}

export class Run {
  #state;
  #folded = 0;  // so many events are in the state

  constructor(recording) {
    Object.assign(this, recording);
    this.isLive = !recording.story;
    this.sentences = recording.sentences.map(([at, tone, text, rule]) => ({at, tone, text, rule}));
    this.steps = recording.steps.map(([at, title, text, look, rule]) => ({at, title, text, look, rule}));
    this.flights = flightsOf(this.events);
    this.flightTime = medianFlightTime(this.flights);
    for (const flight of this.flights) if (flight.fate === 'lost') flight.until = flight.at + this.flightTime;
    const talkers = this.events.filter(([kind]) => kind === 'call' || kind === 'request').map(event => event[2]);
    const idle = [1, 2].filter(client => client <= this.clients);
    this.clientNumbers = [...new Set([...idle, ...talkers])].sort((a, b) => a - b);
    this.changesMembers = this.events.some(([kind, , , change]) => kind === 'node' && (change.learners || change.outgoing));
    this.pace = new Pace(this);
  }

  // Going back folds the events again from the start. Valid until the next call.
  stateAt(time) {
    if (!this.#state || this.events[this.#folded - 1]?.[1] > time) {
      this.#state = {nodes: Array.from({length: this.nodes}, newNode), links: new Map(), calls: new Map(), logsAsOf: 0};
      this.#folded = 0;
    }
    while (this.events[this.#folded]?.[1] <= time) this.#apply(this.events[this.#folded++]);
    return this.#state;
  }

  #apply([kind, , who, ...fields]) {
    const {nodes, links, calls} = this.#state;
    if (kind === 'node') {
      const {kept, added, ...changes} = fields[0], node = Object.assign(nodes[who - 1], changes);
      if (kept !== undefined) for (const index of node.log.keys()) if (index > kept) node.log.delete(index);
      for (const [index, term, text] of added ?? []) node.log.set(index, {term, text});
      if (Object.keys(fields[0]).some(name => name !== 'timeout')) this.#state.logsAsOf = this.#folded;
    } else if (kind === 'link') {
      links.set(`${who}>${fields[0]}`, fields[1]);
    } else if (kind === 'call') {
      calls.set(who, {number: fields[0], asked: fields[1]});
    } else if (kind === 'return' && calls.get(who)?.number === fields[0]) {
      Object.assign(calls.get(who), {ok: fields[1], heard: fields[2]});
    }
  }

  flightsAt(time) {
    return this.flights.filter(flight => flight.at <= time && time < flight.until && time < flight.droppedAt + this.flightTime / 2);
  }

  // The voters whose yes has reached a candidate, itself included.
  votesFor(number, term, time) {
    const isVote = flight => flight.type === 'vote-reply' && flight.agrees && flight.to === number && flight.term === term;
    const hasArrived = flight => flight.fate === 'arrives' && flight.until <= Math.min(time, flight.droppedAt);
    return 1 + new Set(this.flights.filter(flight => isVote(flight) && hasArrived(flight)).map(flight => flight.from)).size;
  }
}

export const linkState = (state, from, to) => state.links.get(`${from}>${to}`) ?? 'open';

export function isCutOff(state, number) {
  const others = state.nodes.map((node, i) => i + 1).filter(other => other !== number && state.nodes[other - 1].process !== 'absent');
  return others.length > 0 && others.every(other => linkState(state, number, other) === 'cut' && linkState(state, other, number) === 'cut');
}

// What can be done to the thing that was chosen, in the words of STORIES.md. Pure functions.
import {describe} from './flight.js';
import {isCutOff, isUp, linkState} from './run.js';

// A menu is a title and groups. A group is a heading and its acts, each a name and its words; false: not now.
const group = (heading, ...acts) => ({heading, acts: acts.filter(act => act)});

function nodeMenu(run, state, n) {
  const node = state.nodes[n - 1], up = isUp(node), value = run.acts.length + 1;
  if (node.process === 'absent')
    return [group('Members', ['Add it', `add ${n}`], ['Add it without a vote', `learn ${n}`])];
  if (node.process === 'removed') return [];
  const members = group('Members',
    up && node.role !== 'leader' && node.voters.includes(n) && ['Make it the leader', `lead ${n}`],
    ['Remove it', `remove ${n}`],
    ...(node.learners.includes(n) ? node.voters.map(old => [`Put it in place of node ${old}`, `replace ${old} ${n}`]) : []));
  if (node.disk === 'lost') return [members];
  return [
    group('Process and cable',
      up ? ['Switch off', `crash ${n}`] : ['Switch on', `start ${n}`],
      up && (node.process === 'paused' ? ['Let it run on', `resume ${n}`] : ['Stop the process', `pause ${n}`]),
      isCutOff(state, n) ? ['Plug in', `connect ${n}-*`] : ['Pull the cable', `cut ${n}-*`],
      up && ['Cut the power in its next write', `crash-in-sync ${n}`]),
    group('Ask this node', ...(up && run.clients > 0 ? [
      [`Write x = ${value}`, `put x ${value} at=${n}`],
      ['Read x', `get x by=${Math.min(2, run.clients)} at=${n}`],
      ['Read any value of x', `local-get x by=${Math.min(2, run.clients)} at=${n}`]] : [])),
    group('Disk',
      ...(node.disk === 'good' ? [['Slow it down', `slow-disk ${n}`], ['Make it hang', `stall-disk ${n}`], ['Fill it', `fill-disk ${n}`]]
                               : [['Repair it', `repair-disk ${n}`]]),
      up && ['Fail its next write', `fail-sync ${n}`],
      ['Wipe it', `wipe ${n}`]),
    members,
  ];
}

function linkMenu(run, state, [a, b], time) {
  const isCut = (from, to) => linkState(state, from, to) === 'cut';
  const holds = (from, to) => run.flightsAt(time).some(flight => flight.fate === 'held' && flight.from === from && flight.to === to);
  const oneWay = (from, to) => group(`From node ${from} to node ${to}`,
    isCut(from, to) ? ['Connect this way', `connect ${from}>${to}`] : ['Cut this way', `cut ${from}>${to}`],
    ['Lose the next message', `lose ${from}>${to}`],
    ['Repeat the next', `repeat ${from}>${to}`],
    holds(from, to) ? ['Let go what is held', `release ${from}>${to}`] : ['Hold back the next', `hold ${from}>${to}`]);
  return [group('Both ways', isCut(a, b) && isCut(b, a) ? ['Connect', `connect ${a}-${b}`] : ['Cut', `cut ${a}-${b}`]),
          oneWay(a, b), oneWay(b, a)];
}

// The words of these acts are functions of the key and the value that were typed.
function clientMenu(client) {
  const call = (name, verb) => [name, key => `${verb} ${key} by=${client}`];
  return [{...group('Ask the cluster', ['Write', (key, value) => `put ${key} ${value} by=${client}`],
                    call('Read', 'get'), call('Add 1', 'incr'), call('Delete', 'del')), hasFields: true}];
}

export function menuFor({node, link, client, flight}, run, state, time) {
  if (node) return {title: `Node ${node}`, groups: nodeMenu(run, state, node)};
  if (link) return {title: `Between nodes ${link[0]} and ${link[1]}`, groups: linkMenu(run, state, link, time)};
  if (client) return {title: `Client ${client}`, groups: clientMenu(client)};
  const act = flight.fate === 'held' ? ['Let it go on', `release ${flight.from}>${flight.to}`] : ['Lose it', `drop ${flight.number}`];
  return {title: 'A message', groups: [group(describe(flight), act)]};
}

// The same plan gives the same run up to this moment. Then comes the act, and whatever follows from it.
export const withAct = (run, time, words) => `${run.story}rewind ${time}\nact ${time} ${words}\n`;

// The steps tell of the bug, so they go with it.
export const withRuleOn = run =>
  `${run.story.replace(/^(step|about|[|>=]) .*\n/gm, '')}mutant none\nabout The same plan and the same acts, with the rule on.\n`;

// Joins the parts: fetches the run that the address names, and shows it.
import {ActMenu} from './act_menu.js';
import {menuFor, withAct, withRuleOn} from './acts.js';
import {setUpBugList, setUpEditor, setUpGuide} from './dialogs.js';
import {byId, html, update} from './dom.js';
import {setUpKeys} from './keys.js';
import {drawLogs} from './logs.js';
import {hideNotice, showNotice} from './notice.js';
import {currentPlace, linkTo, packed, timeIn, unpacked} from './place.js';
import {Player} from './player.js';
import {Run} from './run.js';
import * as server from './server.js';
import {Stage} from './stage.js';
import {StoryPanel, sentencesBeforeFinding} from './story_panel.js';

const liveIntervalMs = 300;

const player = new Player(onMove);
const panel = new StoryPanel(player);
const stage = new Stage(choose);
const menu = new ActMenu(() => highlight(null));
let contents, rules;
let drawnLogs;                     // which state of the logs the table shows
let work = new AbortController();  // one run at a time: the next ends the last

// --- showing ---

function draw() {
  const state = player.run.stateAt(player.time);
  stage.draw(state, player.time);
  if (drawnLogs !== state.logsAsOf) drawLogs(state.nodes);
  drawnLogs = state.logsAsOf;
  panel.follow(player.time);
}

function onMove() {
  menu.close();
  draw();
}

function rebuildStage(run) {
  const focused = document.activeElement.id;
  stage.build(run);
  if (focused) byId(focused).focus({preventScroll: true});
}

function show(run, time) {
  const rule = rules.find(({name}) => name === run.mutant);
  menu.close();
  drawnLogs = undefined;
  byId('hint').hidden = byId('share').hidden = run.isLive;
  rebuildStage(run);
  panel.load(run, rule, () => attempt(signal => play(withRuleOn(run), signal)));
  player.load(run, time);
}

// A run that ends in a finding, and has no steps, begins shortly before that.
function beginningOf(run) {
  if (run.isLive) return run.end;
  return run.steps[0]?.at ?? (run.finding ? run.sentences.at(-sentencesBeforeFinding)?.at : undefined) ?? run.begin;
}

function open(run, time) {
  player.pause();
  show(run, time ?? beginningOf(run));
  panel.showTab(run.steps.length ? 'steps' : 'sentences');
  document.title = `${run.title || 'A run'} · kvbus sandbox`;
  const entry = entryAt(currentPlace());
  update(byId('other'), {label: run.title || 'A run', hidden: entry ? '' : null});
  byId('lesson').value = entry ? placeOf(entry) : '';
}

// --- fetching ---

// Ends the work before it, and says so when this one takes long or fails.
async function attempt(task, onError = error => showNotice(error.message, {isWrong: true})) {
  work.abort();
  const own = work = new AbortController();
  const busy = text => showNotice(text, {onCancel: () => own.abort()});
  const slow = setTimeout(() => !own.signal.aborted && byId('notice').hidden && busy('The simulator runs …'), 500);
  hideNotice();
  document.body.ariaBusy = 'true';
  try {
    await task(own.signal, busy);
    if (own === work) hideNotice();
  } catch (error) {
    if (own === work) hideNotice();
    if (!own.signal.aborted) onError(error);
  } finally {
    clearTimeout(slow);
    if (own === work) document.body.ariaBusy = 'false';
  }
}

// A story that is not built in gets an address of its own. `replace`: in place of the current one.
async function play(story, signal, {time, replace = false} = {}) {
  const run = new Run(await server.simulate(story, signal));
  if (typeof story === 'string' && /^----/m.test(story)) run.source = story;
  const address = `#story=${await packed(run.story)}${time === undefined ? '' : `&t=${time / 1e6}`}`;
  signal.throwIfAborted();
  history[replace ? 'replaceState' : 'pushState'](null, '', address);
  open(run, time);
}

// The page follows the cluster unless somebody looks at its past.
async function followLive(signal) {
  await new Promise(resolve => setTimeout(resolve, liveIntervalMs));
  try {
    const run = new Run(await server.live(signal));
    show(run, player.time === player.run.end ? run.end : player.time);
    hideNotice();
  } catch (error) {
    if (signal.aborted) return;
    showNotice(error.message, {isWrong: true});
  }
  followLive(signal);
}

const placeOf = ({kind, name}) => kind === 'lesson' ? `lesson=${name}` : kind;
const hasStory = bug => contents.some(({kind, name}) => kind === 'broken' && name === bug);

// A lesson is named by its number, its name, or both.
function entryAt(place) {
  if (place.has('story') || place.has('bug')) return undefined;
  const isMeant = ({kind, name}) => place.has(kind) &&
    (kind !== 'lesson' || [name, ...name.split(/-(.*)/, 2)].includes(place.get('lesson')));
  return ['lesson', 'live', 'replay'].some(kind => place.has(kind)) ? contents.find(isMeant) : contents.find(entry => entry.first);
}

async function openPlace(signal, busy) {
  const place = currentPlace(), entry = entryAt(place), bug = place.get('bug');
  const openRecording = (recording, source) => {
    const run = Object.assign(new Run(recording), {source});
    open(run, timeIn(place, run));
  };
  const openBuiltIn = async path => {
    const source = await server.builtInStory(path, signal);
    openRecording(await server.simulate(source, signal), source);
  };
  if (place.has('story')) return openRecording(await server.simulate(await unpacked(place.get('story')), signal));
  if (bug && hasStory(bug)) return openBuiltIn(`broken/${bug}`);
  if (bug) {
    busy('Searching for a run that shows the bug …');
    return play(await server.hunt(bug, signal, line => busy(`Searching: ${line}`)), signal, {replace: true});
  }
  if (!entry) throw new Error('This kvlab has nothing at that address. Choose a lesson from the list.');
  if (entry.kind === 'lesson') return openBuiltIn(`lessons/${entry.name}`);
  openRecording(await server[entry.kind](signal));
  if (entry.kind === 'live') followLive(signal);
}

function goTo(place) {
  history.pushState(null, '', `#${place}`);
  attempt(openPlace);
}

// --- acting ---

function highlight(element) {
  stage.chosen = element;
  stage.draw(player.run.stateAt(player.time), player.time);
}

function choose(what, element) {
  const {run} = player, time = Math.floor(player.time);
  player.pause();
  const offered = menuFor(what, run, run.stateAt(time), time);
  menu.open(time <= run.actsUntil ? offered : {...offered, groups: []}, element, words => attempt(async signal => {
    history.replaceState(null, '', linkTo(time));  // Back leads to this moment
    await play(withAct(run, time, words), signal, {time});
    panel.showTab('sentences');
    player.play();
  }));
  highlight(element);
}

// --- the start ---

async function start() {
  [contents, rules] = await Promise.all([server.contents(), server.rules()]);
  const label = ({kind, name, title}) => kind === 'lesson' ? `${parseInt(name)}. ${title}` : title;
  byId('lesson').append(html('option', {id: 'other', value: '', hidden: '', disabled: ''}),
    ...contents.filter(({kind}) => kind !== 'broken').map(entry => html('option', {value: placeOf(entry)}, label(entry))));
  byId('lesson').onchange = ({target}) => goTo(target.value);
  setUpBugList(rules, hasStory, goTo);
  setUpGuide(goTo);
  setUpEditor(player, story => new Promise((resolve, reject) => attempt(signal => play(story, signal).then(resolve), reject)));
  setUpKeys(player, goTo);
  new ResizeObserver(() => {
    if (!player.run) return;
    rebuildStage(player.run);
    draw();
  }).observe(byId('stage'));
  addEventListener('popstate', () => attempt(openPlace));
  await attempt(openPlace);
}

start().catch(error => showNotice(error.message, {isWrong: true}));

// The words beside the picture: the steps of the story, every event in a sentence, and the rule that is off.
import {byId, html, seconds, setText, update} from './dom.js';

export const sentencesBeforeFinding = 40;  // the earlier ones are shown on request
const tabs = ['steps', 'sentences', 'rule'];

function markCurrent(list, index) {
  const old = list.querySelector('[aria-current]'), item = list.children[index];
  if ((old ?? undefined) === item) return false;
  old?.removeAttribute('aria-current');
  item?.setAttribute('aria-current', 'step');
  return true;
}

// Within its panel: scrollIntoView() would move the whole page on a phone.
function reveal(list) {
  const item = list.querySelector('[aria-current]'), panel = list.parentElement;
  if (item) panel.scrollTop = item.offsetTop - Math.max(0, panel.clientHeight - item.offsetHeight) / 2;
}

function codeOf({line, code}) {
  const lines = code.replace(/\n$/, '').split('\n'), at = 4;
  const indent = Math.min(...lines.filter(text => text).map(text => text.search(/\S/)));
  return html('pre', {}, lines.map((text, i) =>
    html(i === at ? 'mark' : 'span', {}, `${String(line - at + i).padStart(3)}  ${text.slice(indent)}`)));
}

export class StoryPanel {
  #player;
  #run;
  #firstSentence = 0;

  constructor(player) {
    this.#player = player;
    for (const name of tabs) byId(`tab-${name}`).onclick = () => this.showTab(name);
    byId('earlier').onclick = () => this.#listSentences(0);
  }

  showTab(shown) {
    for (const name of tabs) {
      byId(name).hidden = name !== shown;
      update(byId(`tab-${name}`), {'aria-selected': String(name === shown)});
    }
    reveal(byId('step-list'));
    reveal(byId('sentence-list'));
  }

  // `rule` is that of the run's bug, if it has one. `onRuleOn` plays the same without the bug.
  load(run, rule, onRuleOn) {
    this.#run = run;
    setText(byId('about').firstChild, run.title || 'A plan of the simulator');
    setText(byId('about').lastChild, run.about + (run.begin > 0 ? ' The run is long: this is its end.' : ''));
    byId('tab-steps').hidden = run.steps.length === 0;
    byId('tab-rule').hidden = !rule;
    byId('step-list').replaceChildren(...run.steps.map(step => this.#stepItem(step)));
    this.#listSentences(run.finding && !run.steps.length ? Math.max(0, run.sentences.length - sentencesBeforeFinding) : 0);
    if (rule) this.#showRule(rule, onRuleOn);
  }

  follow(time) {
    const step = this.#run.steps.findLastIndex(({at}) => at <= time);
    if (markCurrent(byId('step-list'), Math.max(0, step))) {
      reveal(byId('step-list'));
      setText(byId('spoken'), step < 0 ? '' : `${this.#run.steps[step].title}. ${this.#run.steps[step].text}`);
    }
    const sentence = this.#run.sentences.findLastIndex(({at}) => at <= time);
    if (markCurrent(byId('sentence-list'), sentence - this.#firstSentence)) reveal(byId('sentence-list'));
  }

  #stepItem(step) {
    const isFinding = this.#run.finding && step.at === this.#run.end;
    const goOn = isFinding ? this.#run.mutant && html('button', {class: 'main', onclick: () => this.showTab('rule')}, 'Show the rule')
                           : html('button', {class: 'main', onclick: () => this.#player.play()}, 'Go on');
    return html('li', {class: isFinding ? 'finding' : null},
      html('button', {class: 'title', onclick: () => this.#player.stopAt(step.at)}, step.title),
      html('div', {class: 'more'},
        html('p', {}, step.text.replaceAll(' = ', '\u00a0=\u00a0')),
        isFinding && html('p', {class: 'found'}, this.#run.sentences.at(-1).text),
        step.look && html('p', {class: 'look'}, step.look),
        step.rule && html('p', {class: 'quiet'}, step.rule),
        goOn));
  }

  // One sentence after the other is reached by the arrow keys, so Tab passes over them.
  #listSentences(first) {
    this.#firstSentence = first;
    byId('earlier').hidden = first === 0;
    setText(byId('earlier'), `Show ${first} earlier events`);
    const items = document.createDocumentFragment();
    for (const {at, tone, text, rule} of this.#run.sentences.slice(first)) {
      items.append(html('li', {class: tone}, html('button', {tabindex: -1, onclick: () => this.#player.stopAt(at)},
        html('time', {}, seconds(at)), html('span', {}, html('span', {class: 'text'}, text), rule && html('small', {}, rule)))));
    }
    byId('sentence-list').replaceChildren(items);
    this.follow(this.#player.time);
  }

  #showRule(rule, onRuleOn) {
    const {finding, sentences} = this.#run, details = finding.split('\n').slice(1);
    byId('rule').replaceChildren(
      html('h2', {}, 'The rule'), html('p', {}, rule.rule),
      html('h2', {}, 'The bug that is switched on'), html('p', {}, rule.bug),
      html('h2', {}, 'The damage'),
      finding ? html('p', {class: 'found'}, [sentences.at(-1).text, ...details].join('\n')) : html('p', {}, 'None in this run. Most bugs need bad luck.'),
      html('h2', {}, `The code that keeps the rule: ${rule.file}:${rule.line}`),
      html('p', {class: 'quiet'}, 'The marked line is the bug. Only the simulator has it.'), codeOf(rule),
      html('button', {id: 'rule-on', class: 'main', onclick: onRuleOn}, 'Play the same with the rule on'));
  }
}

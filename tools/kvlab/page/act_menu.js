// The panel with the acts of the thing that was chosen.
import {byId, html} from './dom.js';

export class ActMenu {
  #panel = byId('acts');
  #onClose;
  #opener;

  constructor(onClose) {
    this.#onClose = onClose;
    addEventListener('keydown', event => event.key === 'Escape' && this.close());
  }

  // It stands on the side of the stage where `opener` is not.
  open({title, groups}, opener, onAct) {
    const field = (name, value) => html('input', {type: 'text', 'aria-label': name, placeholder: name, value, maxlength: 40, required: '', pattern: '\\S+', title: 'One word'});
    const fields = [field('Key', 'x'), field('Value', 'hello')];
    const choose = words => {
      if (typeof words === 'function' && !fields.every(input => input.reportValidity())) return;
      this.close();
      onAct(typeof words === 'function' ? words(...fields.map(input => input.value)) : words);
    };
    const sections = groups.filter(group => group.acts.length).flatMap(({heading, acts, hasFields}) => [
      html('h3', {}, heading),
      html('p', {class: 'row'}, hasFields ? fields : [], acts.map(([name, words]) => html('button', {onclick: () => choose(words)}, name))),
    ]);
    this.#panel.replaceChildren(
      html('div', {class: 'heading'}, html('h2', {}, title), html('button', {'aria-label': 'Close', onclick: () => this.close()}, '✕')),
      ...(sections.length ? sections : [html('p', {}, 'Nothing can be done here now. Go back in time.')]));
    this.#panel.classList.toggle('right', opener.getBoundingClientRect().x < byId('stage').clientWidth * 0.45);
    this.#panel.hidden = false;
    this.#opener = opener;
    (this.#panel.querySelector('.row > *') ?? this.#panel.querySelector('button')).focus({preventScroll: true});
  }

  close() {
    if (this.#panel.hidden) return;
    if (this.#panel.contains(document.activeElement)) this.#opener.focus({preventScroll: true});
    this.#panel.hidden = true;
    this.#onClose();
  }
}

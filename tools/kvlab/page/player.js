// The moment that is shown, and the controls that move it. Playing stops at each step of the story.
import {byId, html, seconds, setText, update} from './dom.js';

const wantsNoMotion = matchMedia('(prefers-reduced-motion: reduce)');  // then it jumps from event to event
const secondsPerJump = 1.2;

export class Player {
  run;
  time = 0;
  #onMove;
  #frame = 0;  // that is requested; 0 while it pauses

  constructor(onMove) {
    this.#onMove = onMove;
    byId('play').onclick = () => this.toggle();
    byId('step-back').onclick = () => this.skip(-1, true);
    byId('step-on').onclick = () => this.skip(1, true);
    byId('event-back').onclick = () => this.skip(-1);
    byId('event-on').onclick = () => this.skip(1);
    byId('slider').oninput = ({target}) => this.stopAt(this.run.pace.timeAt(target.value / target.max));
  }

  load(run, time) {
    this.run = run;
    const mark = kind => at => html('i', {class: kind, '--at': run.pace.shareAt(at)});
    byId('marks').replaceChildren(...run.steps.map(step => step.at).map(mark('step')), ...run.acts.map(mark('act')));
    this.#goTo(time);
  }

  get isPlaying() { return this.#frame !== 0; }
  toggle() { this.isPlaying ? this.pause() : this.play(); }

  play() {
    if (this.isPlaying) return;
    if (this.time >= this.run.end) this.#goTo(this.run.steps[0]?.at ?? 0);
    update(byId('play'), {'aria-label': 'Pause'});
    this.#frame = requestAnimationFrame(clock => this.#advance(clock, clock));
  }

  pause() {
    cancelAnimationFrame(this.#frame);
    this.#frame = 0;
    update(byId('play'), {'aria-label': 'Play'});
  }

  stopAt(time) {
    this.pause();
    this.#goTo(time);
  }

  // A run without steps skips by events.
  skip(direction, byStep = false) {
    this.stopAt(this.#neighbour(byStep && this.run.steps.length ? this.run.steps : this.run.sentences, direction));
  }

  changeSpeed(direction) {
    const list = byId('speed');
    list.selectedIndex = Math.max(0, Math.min(list.length - 1, list.selectedIndex + direction));
  }

  #neighbour(moments, direction) {
    return direction > 0 ? moments.find(({at}) => at > this.time)?.at ?? this.run.end
                         : moments.findLast(({at}) => at < this.time)?.at ?? this.run.begin;
  }

  #advance(clock, lastMove) {
    const speed = Number(byId('speed').value), passed = (clock - lastMove) / 1000;
    if (!wantsNoMotion.matches || passed * speed >= secondsPerJump) {
      // A tab in the background gets no frames, and must not leap when it comes back.
      const wanted = wantsNoMotion.matches ? this.#neighbour(this.run.sentences, 1)
                                           : this.run.pace.later(this.time, Math.min(passed, 0.1) * speed);
      const stop = this.#neighbour(this.run.steps, 1);
      if (wanted >= stop) return this.stopAt(stop);
      this.#goTo(Math.max(wanted, this.time));
      lastMove = clock;
    }
    this.#frame = requestAnimationFrame(next => this.#advance(next, lastMove));
  }

  #goTo(time) {
    this.time = Math.max(this.run.begin, Math.min(this.run.end, time));
    const slider = byId('slider');
    slider.value = slider.max * this.run.pace.shareAt(this.time);
    update(slider, {'aria-valuetext': `${seconds(this.time)} seconds`});
    setText(byId('clock'), this.run.isLive && this.time === this.run.end ? 'now' : `${seconds(this.time)} s`);
    this.#onMove();
  }
}

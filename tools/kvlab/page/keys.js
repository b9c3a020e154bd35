// The keyboard, and the theme.
import {byId} from './dom.js';

function toggleTheme() {
  const {dataset} = document.documentElement;
  const isDark = dataset.theme ? dataset.theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  dataset.theme = isDark ? 'light' : 'dark';
}

export function setUpKeys(player, goTo) {
  byId('theme').onclick = toggleTheme;
  const actions = {
    ' ': () => player.toggle(),
    ArrowRight: event => player.skip(1, event.shiftKey),
    ArrowLeft: event => player.skip(-1, event.shiftKey),
    Home: () => player.stopAt(0),
    End: () => player.stopAt(Infinity),
    '+': () => player.changeSpeed(1),
    '=': () => player.changeSpeed(1),
    '-': () => player.changeSpeed(-1),
    b: () => byId('break').click(),
    s: () => byId('share').click(),
    t: toggleTheme,
    '?': () => byId('help').click(),
  };
  for (let lesson = 0; lesson <= 8; ++lesson) actions[lesson] = () => goTo(`lesson=${lesson}`);

  addEventListener('keydown', event => {
    const isTheirs = event.target.matches('dialog *, select, input[type=text]') || (event.key === ' ' && event.target.matches('button'));
    const action = actions[event.key.length === 1 ? event.key.toLowerCase() : event.key];
    if (!action || !player.run || isTheirs || event.ctrlKey || event.metaKey || event.altKey) return;
    event.preventDefault();
    action(event);
  });
}

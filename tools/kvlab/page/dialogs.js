// The list of bugs, the run as text, and help.
import {byId, html, setText} from './dom.js';
import {linkTo} from './place.js';

function leadsTo(place, dialog, goTo) {
  return () => {
    dialog.close();
    goTo(place);
  };
}

export function setUpBugList(rules, hasStory, goTo) {
  const dialog = byId('bugs');
  for (const topic of new Set(rules.map(rule => rule.topic))) {
    byId('bug-list').append(html('h3', {}, topic), ...rules.filter(rule => rule.topic === topic).map(({name, bug}) =>
      html('button', {id: `bug-${name}`, onclick: leadsTo(`bug=${name}`, dialog, goTo)}, bug, html('span', {class: 'quiet'}, hasStory(name) ? 'story' : 'search'))));
  }
  byId('break').onclick = () => dialog.showModal();
}

export function setUpGuide(goTo) {
  const dialog = byId('guide');
  for (const button of byId('questions').children) button.onclick = leadsTo(button.dataset.place, dialog, goTo);
  byId('help').onclick = () => dialog.showModal();
}

function download(name, text) {
  const link = html('a', {download: name, href: URL.createObjectURL(new Blob([text], {type: 'text/plain'}))});
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

// `play` takes a text or a file, and throws when the simulator refuses it. What was typed stays then.
export function setUpEditor(player, play) {
  const dialog = byId('editor'), text = byId('story-text'), error = byId('editor-error');
  const tryToPlay = story => play(story).then(() => dialog.close(), refusal => setText(error, refusal.message));
  let shownRun;
  byId('share').onclick = () => {
    player.pause();
    if (shownRun !== player.run) text.value = player.run?.source ?? player.run?.story ?? '';
    shownRun = player.run;
    setText(error, '');
    setText(byId('copy-link'), 'Copy a link to this moment');
    dialog.showModal();
  };
  byId('play-text').onclick = () => tryToPlay(text.value);
  byId('save-file').onclick = () => download(`${player.run?.title.replace(/[^\p{L}\p{N}]+/gu, '-').toLowerCase() || 'run'}.story`, text.value);
  byId('open-file').onclick = () => byId('file').click();
  byId('file').onchange = async ({target}) => {
    if (target.files.length) await tryToPlay(target.files[0]);
    target.value = '';
  };
  byId('copy-link').onclick = ({target}) => navigator.clipboard.writeText(linkTo(player.time)).then(
    () => setText(target, 'Copied'), () => setText(error, `The browser did not copy it. This is the link:\n${linkTo(player.time)}`));
}

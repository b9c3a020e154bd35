// Fetches the page again, and touches only what has changed: a screen reader keeps its place, and a selection stays.
const summary = document.getElementById('summary'), pause = document.getElementById('pause');
let isPaused = false;

function follow(shown, fresh) {
  if (shown.isEqualNode(fresh)) return;
  const isAlike = shown.hasChildNodes() && shown.childNodes.length === fresh.childNodes.length &&
                  shown.cloneNode().isEqualNode(fresh.cloneNode());
  if (!isAlike) return shown.replaceWith(fresh.cloneNode(true));
  [...shown.childNodes].forEach((child, place) => follow(child, fresh.childNodes[place]));
}

function tell(text, isWrong) {
  if (summary.textContent !== text) summary.textContent = text;
  summary.classList.toggle('wrong', isWrong);
}

async function refresh() {
  try {
    const reply = await fetch(location.href, {cache: 'no-store', signal: AbortSignal.timeout(3000)});
    const page = new DOMParser().parseFromString(await reply.text(), 'text/html'), fresh = page.getElementById('summary');
    follow(document.querySelector('main'), page.querySelector('main'));
    follow(document.querySelector('h1'), page.querySelector('h1'));
    tell(fresh.textContent, fresh.classList.contains('wrong'));
    document.title = page.title;
    document.body.classList.remove('is-stale');
  } catch {
    tell('The node does not answer. These are its last figures.', true);
    document.body.classList.add('is-stale');
  }
}

async function tick() {
  if (!isPaused && !document.hidden) await refresh();
  setTimeout(tick, 500);
}

pause.hidden = false;
pause.addEventListener('click', () => {
  isPaused = !isPaused;
  pause.textContent = isPaused ? 'Go on' : 'Pause';
});
setTimeout(tick, 500);

// What the page shows stands behind the # of its address, so that a link and the browser's Back lead there:
// lesson=3, bug=double-vote, story=…, live or replay; and for a moment of it step=2, or t=1.25 in seconds.

const piped = (data, stream) => new Response(new Blob([data]).stream().pipeThrough(stream));

export async function packed(story) {
  const bytes = new Uint8Array(await piped(story, new CompressionStream('deflate')).arrayBuffer());
  return btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join('')).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}

// A short link can unpack to very much, so reading stops beyond what kvlab takes.
export async function unpacked(text) {
  try {
    const bytes = Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), character => character.charCodeAt(0));
    const reader = piped(bytes, new DecompressionStream('deflate')).body.pipeThrough(new TextDecoderStream()).getReader();
    let story = '';
    for (let part = await reader.read(); !part.done && story.length < 1 << 20; part = await reader.read()) story += part.value;
    return story;
  } catch {
    throw new Error('This link is damaged; a mail program may have cut it. Ask for the story as a file.');
  }
}

export const currentPlace = () => new URLSearchParams(location.hash.slice(1));

export function timeIn(place, run) {
  if (place.has('step')) return run.steps[Math.min(run.steps.length, place.get('step')) - 1]?.at;
  const time = Math.round(1e6 * parseFloat(place.get('t')));
  return Number.isFinite(time) ? time : undefined;
}

export function linkTo(time) {
  const place = currentPlace();
  place.delete('step');
  place.set('t', (Math.floor(time) / 1e6).toFixed(6));
  return `${location.origin}${location.pathname}#${place}`;
}

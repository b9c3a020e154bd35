// The one door to kvlab. Each function throws an Error whose message a person can act on.

async function ask(path, options = {}) {
  const response = await fetch(path, options).catch(error => {
    throw error.name === 'AbortError' ? error : new Error('kvlab does not answer. Does it still run?');
  });
  if (!response.ok) throw new Error((await response.text()).trim());
  return response;
}

export const contents = async () => (await ask('contents')).json();
export const rules = async () => (await ask('rules')).json();
export const live = async signal => (await ask('live', {signal})).json();
export const builtInStory = async (path, signal) => (await ask(`${path}.story`, {signal})).text();
export const replay = async signal => (await ask('replay', {method: 'POST', signal})).json();
// A story, as text or as a file, goes in; its recording comes out.
export const simulate = async (story, signal) => (await ask('run', {method: 'POST', body: story, signal})).json();

// Searches for a run that shows the bug, and returns its story. Comments tell how far the search is.
export async function hunt(mutant, signal, onProgress) {
  const response = await ask('hunt', {method: 'POST', body: mutant, signal});
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    text += part.value;
    onProgress([...text.matchAll(/^# (.*)\n/gm)].at(-1)?.[1] ?? '');
  }
  if (!/^seed /m.test(text))
    throw new Error(`This bug hides well: a minute was not enough. "kvsim --mutant ${mutant}" searches for longer.`);
  return text;
}

// Time passes slowly where something happens, and quickly where all wait. An election is 60 ms of messages
// after 700 ms of silence: at any one speed one of them is missed. The slider runs on this time too.

const secondsPerFlight = 0.6;
const secondsPerTimeout = 3;  // of waiting, and no wait takes longer
const secondsOfPrologue = 1;  // all that comes before the first step

// The stretches around the sentences, joined where they overlap.
function busyStretches(run, from) {
  const stretches = [];
  for (const {at} of run.sentences.filter(sentence => sentence.at >= from)) {
    const begin = Math.max(from, at - 2 * run.flightTime), end = Math.min(run.end, at + run.flightTime);
    if (stretches.at(-1)?.end >= begin) stretches.at(-1).end = end;
    else stretches.push({begin, end});
  }
  return stretches;
}

function interpolate(value, from, to) {
  let low = 0, high = from.length - 1;
  if (value >= from[high]) return to[high];
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if (from[middle] <= value) low = middle;
    else high = middle;
  }
  return to[low] + (to[high] - to[low]) * Math.max(0, value - from[low]) / (from[high] - from[low] || 1);
}

export class Pace {
  #times;          // of the run, in microseconds
  #seconds = [0];  // on the screen, for each of those

  constructor(run) {
    this.#times = [run.begin];
    if (run.isLive) {
      this.#reach(run.end, span => span / 1e6);
      return;
    }
    const waiting = span => secondsPerTimeout * Math.min(1, span / run.electionTimeoutMax);
    this.#reach(run.steps[0]?.at ?? 0, () => secondsOfPrologue);
    for (const {begin, end} of busyStretches(run, this.#times.at(-1))) {
      this.#reach(begin, waiting);
      this.#reach(end, span => secondsPerFlight * span / run.flightTime);
    }
    this.#reach(run.end, waiting);
  }

  #reach(time, secondsFor) {
    const span = time - this.#times.at(-1);
    if (span <= 0) return;
    this.#times.push(time);
    this.#seconds.push(this.#seconds.at(-1) + secondsFor(span));
  }

  later(time, seconds) { return interpolate(interpolate(time, this.#times, this.#seconds) + seconds, this.#seconds, this.#times); }
  // From 0 to 1.
  shareAt(time) { return interpolate(time, this.#times, this.#seconds) / (this.#seconds.at(-1) || 1); }
  timeAt(share) { return interpolate(share * this.#seconds.at(-1), this.#seconds, this.#times); }
}

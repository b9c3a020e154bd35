// Where nodes and clients stand, in pixels of the screen, so that type never shrinks. A pure function.

export function layOut({width, height}, nodeCount, clientNumbers) {
  const isNarrow = width < 560;
  const radius = (isNarrow ? 22 : 30) * (nodeCount > 6 ? 0.7 : 1);
  const top = radius + (isNarrow ? 12 : 36), bottom = height - radius - 52 - (clientNumbers.length ? 54 : 0);

  // A ring, stretched until it fills the room. Four nodes stand in a square.
  const angles = Array.from({length: nodeCount}, (_, i) => 2 * Math.PI * (i - (nodeCount === 4 ? 0.5 : 0)) / nodeCount);
  const xs = angles.map(Math.sin), ys = angles.map(angle => -Math.cos(angle));
  const [yMin, yMax, xMax] = [Math.min(...ys), Math.max(...ys), Math.max(...xs, 0.01)];
  const reach = Math.min(width / 2 - (isNarrow ? 62 : 110), (bottom - top) * 0.9);
  const nodes = angles.map((_, i) => ({
    x: width / 2 + reach * xs[i] / xMax,
    y: top + (bottom - top) * (nodeCount === 1 ? 0.5 : (ys[i] - yMin) / (yMax - yMin)),
  }));

  const slot = Math.min(width / clientNumbers.length, 300);
  const clients = new Map(clientNumbers.map((number, i) =>
    [number, {x: width / 2 + slot * (i - (clientNumbers.length - 1) / 2), y: height - 27}]));
  return {width, radius, nodes, clients, clientWidth: Math.min(slot - 8, 210), lettersUnderNode: isNarrow ? 19 : 34};
}

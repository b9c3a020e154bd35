"""Draws the points of scaling.py as SVG: a column for each series, throughput above memory, on logarithmic axes."""
import math
from collections.abc import Callable, Iterator

from scaling import Point

LEFT, TOP, WIDTH, HEIGHT, GAP_X, GAP_Y = 56, 44, 240, 170, 16, 84  # of the panels
Line = tuple[str, str, Callable[[Point], float]]  # name, colour, figure
ROWS: dict[str, list[Line]] = {
    "Operations a second": [("get", "#0072b2", lambda point: point.get["ops_per_s"]),
                            ("put", "#d55e00", lambda point: point.put["ops_per_s"])],
    "Peak memory of a node, MiB": [("", "#007a5a", lambda point: point.memory_mib)],
}


def short(number: float) -> str:
    rounded = float(f"{number:.2g}")
    return f"{rounded / 1e6:g}M" if rounded >= 1e6 else f"{rounded / 1e3:g}k" if rounded >= 1e3 else f"{rounded:g}"


def text(x: float, y: float, words: str, colour: str = "#444", anchor: str = "middle", size: int = 10) -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}" fill="{colour}" text-anchor="{anchor}" font-size="{size}">{words}</text>'


def document(width: int, height: int, parts: list[str]) -> str:
    return "\n".join([f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-family="sans-serif">',
                      f'<rect width="{width}" height="{height}" fill="white"/>', *parts, "</svg>\n"])


def power_of(figure: float) -> float:
    return math.log10(max(figure, 1))


def panel(left: int, top: int, points: list[Point], lines: list[Line], low: float, high: float) -> Iterator[str]:
    def y_of(power: float) -> float:
        return top + HEIGHT * (high - power) / (high - low)

    yield f'<rect x="{left}" y="{top}" width="{WIDTH}" height="{HEIGHT}" fill="#f6f7f9"/>'
    for power in range(math.ceil(low), math.floor(high) + 1):
        yield f'<path d="M{left} {y_of(power):.0f}h{WIDTH}" stroke="#dde"/>'
        if left == LEFT:
            yield text(left - 6, y_of(power) + 4, short(10**power), anchor="end")
    xs = [left + WIDTH * (i + 0.5) / len(points) for i in range(len(points))]
    yield from (text(x, top + HEIGHT + 14, point.load.label) for x, point in zip(xs, points))
    for (_, colour, figure), label_offset in zip(lines, (-8, 16)):
        ys = [y_of(power_of(figure(point))) for point in points]
        path = " ".join(f"{x:.0f},{y:.0f}" for x, y in zip(xs, ys))
        yield f'<polyline points="{path}" fill="none" stroke="{colour}" stroke-width="2"/>'
        for x, y, point in zip(xs, ys, points):
            yield f'<circle cx="{x:.0f}" cy="{y:.0f}" r="3" fill="{colour}"/>'
            yield text(x, y + label_offset, short(figure(point)), colour)


def svg(series: dict[str, list[Point]]) -> str:
    parts = []
    for row, (title, lines) in enumerate(ROWS.items()):
        top = TOP + row * (HEIGHT + GAP_Y)
        legend = "".join(f'<tspan dx="14" fill="{colour}">&#9679; {name}</tspan>' for name, colour, _ in lines if name)
        parts.append(text(LEFT, top - 12, title + legend, "#111", "start", 14))
        powers = [power_of(figure(point)) for *_, figure in lines for points in series.values() for point in points]
        for column, (name, points) in enumerate(series.items()):
            left = LEFT + column * (WIDTH + GAP_X)
            parts += panel(left, top, points, lines, min(powers) - 0.5, max(powers) + 0.5)  # room for the labels
            parts.append(text(left + WIDTH / 2, top + HEIGHT + 32, name, "#111", size=12))
    return document(LEFT + len(series) * (WIDTH + GAP_X), len(ROWS) * (HEIGHT + GAP_Y) + 8, parts)

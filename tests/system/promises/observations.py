"""What was seen of the members beside the history, with times on the monotonic clock. Pure."""
import math
from dataclasses import dataclass, field
from typing import NamedTuple


class NoService(AssertionError):
    """No member took a write in time."""


class Period(NamedTuple):
    start: float
    end: float

    @property
    def seconds(self):
        return self.end - self.start

    def overlap(self, other):
        return Period(max(self.start, other.start), min(self.end, other.end))


class LogSample(NamedTuple):
    """The log indexes of the voters with data. Each may be a second older than the start of the sample."""
    period: Period
    committed: float
    durable: list[float]


@dataclass
class Observations:
    heartbeat_seconds: float
    measured_until: float = 0  # All stalls that began before this time are known.
    whole: list[Period] = field(default_factory=list)  # The cluster was whole at the start, and nothing failed or stopped until the end.
    stalls: list[Period] = field(default_factory=list)  # of the machine that runs the test
    stand_ins: list[tuple[float, str]] = field(default_factory=list)  # when a member's log said so
    unserved: dict[tuple[str, float], float] = field(default_factory=dict)  # by member and first attempt of a read, the end of the latest attempt
    log_samples: list[LogSample] = field(default_factory=list)
    refused: list[tuple[str, Period]] = field(default_factory=list)  # writes that a member refused for load
    excused: set[float] = field(default_factory=set)  # the moments that excuse() has accepted

    @property
    def calm(self):
        """The periods without a failure, as far as they can be judged yet."""
        return [period.overlap(Period(-math.inf, self.measured_until)) for period in self.whole]

    def is_calm(self, period):
        return any(calm.start <= period.start and period.end <= calm.end for calm in self.calm)

    def has_stall(self, period):
        """Whether the machine may have made a member look silent. That takes four heartbeats, of which the idle time is up to one."""
        return any(stall.seconds >= 3 * self.heartbeat_seconds and stall.overlap(period).seconds >= 0 for stall in self.stalls)

    def excuse(self, moment):
        """Whether a stall explains a stand-in at this moment. A leader may hesitate for two long election timeouts."""
        if has_stall := self.has_stall(Period(moment - 40 * self.heartbeat_seconds, moment)):
            self.excused.add(moment)
        return has_stall

    def follows_stand_in(self, period):
        """Whether one began in the same calm period, before the end of this one."""
        return any(moment < period.end and self.is_calm(Period(min(moment, period.start), period.end)) for moment, _ in self.stand_ins)

    def stalled_seconds(self, period=Period(-math.inf, math.inf)):
        seconds, counted_until = 0, -math.inf
        for start, end in sorted(stall.overlap(period) for stall in self.stalls if stall.seconds >= 3 * self.heartbeat_seconds):
            if end > max(start, counted_until):
                seconds, counted_until = seconds + end - max(start, counted_until), end
        return seconds

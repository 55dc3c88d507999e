"""Clients, and what they measure, for example `Load(members).longest_pause()`."""

from time import monotonic, sleep

from members import describe
from threads import spawn, until

# How long a majority with healthy disks may leave a client waiting.
LIMIT_SECONDS = 5
# A measurement ends when it has waited so long beyond the limit.
GIVE_UP_SECONDS = 200
# So many answers show that a pause is over.
RECOVERY_ANSWERS = 10


class Load:
    """A client at each member. It repeats a write that has no answer after `patience` seconds."""

    def __init__(self, members, interval=0.05, patience=0.5):
        self.members = members
        self.began = monotonic()
        self._answers = []
        for member in members:
            spawn(self._run, member, interval, patience)

    def _run(self, member, interval, patience):
        while True:
            sent = monotonic()
            if member.write(patience):
                self._answers.append((sent, monotonic()))
            sleep(interval)

    def median_latency(self, seconds):
        """Measures for so long. Without an answer, that time is the result."""
        first = len(self._answers)
        sleep(seconds)

        latencies = sorted(answered - sent for sent, answered in self._answers[first:])
        return latencies[len(latencies) // 2] if latencies else seconds

    def longest_gap(self, since):
        """The longest time without an answer, from that moment until now."""
        moments = [answered for _, answered in self._answers if answered > since]
        moments = sorted([since, monotonic(), *moments])
        return max(later - earlier for earlier, later in zip(moments, moments[1:]))

    def longest_pause(self, since=None):
        """Waits for further answers, and returns the longest time in which no client had one."""
        since = since or monotonic()
        count = len(self._answers) + RECOVERY_ANSWERS
        _await_recovery(self.members, lambda: len(self._answers) >= count)
        return self.longest_gap(since)


def slowest_first_write(members, patience):
    """Starts a client at each member, and returns the time until all have had an answer."""
    began = monotonic()
    waits = {}

    def probe(member):
        if until(lambda: member.write(patience)):
            waits[member] = monotonic() - began

    for member in members:
        spawn(probe, member)
    _await_recovery(members, lambda: len(waits) == len(members))

    seconds = [waits.get(member, GIVE_UP_SECONDS) for member in members]
    print("first write at each member after", ", ".join(f"{wait:.2f} s" for wait in seconds))
    return max(seconds)


def _await_recovery(members, has_recovered):
    if not until(has_recovered, LIMIT_SECONDS):
        print("meanwhile:", describe(member for member in members if member.is_running()))
    until(has_recovered, GIVE_UP_SECONDS)

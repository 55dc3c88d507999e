"""The faults. For example, the case `slow-follower 800` is `slow_follower(cluster, 800)`."""

import inspect
import re
import signal
from dataclasses import dataclass
from itertools import combinations
from time import monotonic, sleep

from cluster import SetupError
from load import GIVE_UP_SECONDS, LIMIT_SECONDS, Load, slowest_first_write
from members import SYSTEMS, describe
from threads import until

CASES = {}
# How often the leader may change when links break.
MAX_LEADER_CHANGES = 2


@dataclass
class Outcome:
    """What a run has measured, in seconds. It has passed if there is no `problem`."""

    pause: float | None = None
    latency: float | None = None
    problem: str | None = None
    is_setup_error: bool = False

    def expect(self, holds, problem):
        if not holds and not self.problem:
            self.problem = problem
        return self


def judge(pause, latency=None):
    return Outcome(pause, latency).expect(pause < LIMIT_SECONDS, f"no answer for {pause:.0f} s")


def case(has_failure, systems=tuple(SYSTEMS)):
    """Registers a case. With `has_failure` it calls `Cluster.fail`, and so has two variants."""

    def register(function):
        function.has_failure = has_failure
        function.systems = systems
        function.numbers = list(inspect.signature(function).parameters.values())[1:]
        CASES[function.__name__.replace("_", "-")] = function
        return function

    return register


@case(has_failure=True)
def leader_dies(cluster, n=3):
    """The leader of a healthy cluster fails."""
    cluster.start(n)
    load = Load(cluster.running())
    sleep(2)

    cluster.fail(cluster.leader())
    return judge(load.longest_pause())


@case(has_failure=True)
def stall_then_kill(cluster, seconds=20, disks=3, is_busy=0, times=1, later=2):
    """Disks stall, followers first, and recover. The leader fails `later` seconds afterwards."""
    leader = cluster.start()
    if is_busy:
        Load(cluster.running())

    for _ in range(times):
        cluster.stall(cluster.followers_first(leader)[:disks], seconds)
        sleep(0.5)
    sleep(later)
    print(describe(cluster.running()))

    cluster.fail(cluster.leader())
    return judge(Load(cluster.running()).longest_pause())


@case(has_failure=True)
def kill_in_stall(cluster, seconds=20, disks=1, restarts=0):
    """Under load, disks stall, followers first. The leader fails a second before they recover."""
    cluster.start()
    load = Load(cluster.running())
    sleep(2)

    leader = cluster.leader()
    for member in cluster.followers_first(leader)[:disks]:
        member.disk.stall(seconds)
    sleep(seconds - 1)

    cluster.fail(leader)
    sleep(1)
    if restarts:
        leader.launch()
    return judge(load.longest_pause())


@case(has_failure=False)
def passing_stall(cluster, seconds=15, mask=3, is_suspended=0, times=3):
    """Under load, the members in the bit mask stall, by disk or by SIGSTOP. All recover."""
    cluster.start()
    stalled = [member for member in cluster.members if mask >> member.index & 1]
    suspended = stalled if is_suspended else []
    Load(cluster.running(), interval=0.15, patience=cluster.patience(10, etcd=2))

    pause = 0
    for _ in range(times):
        sleep(3)

        # A short stall comes before a signal, so that the signal meets the member at work.
        for member in stalled:
            member.disk.stall(0.4 if is_suspended else seconds)
        sleep(0.3)

        for member in suspended:
            member.suspend()
        sleep(seconds)
        for member in suspended:
            member.resume()

        patience = cluster.patience(GIVE_UP_SECONDS, etcd=2)
        pause = max(pause, slowest_first_write(cluster.members, patience))
        if pause >= LIMIT_SECONDS:
            break
    return judge(pause)


@case(has_failure=False)
def dying_disk(cluster, last_millis=5000, percent=150):
    """The leader's syncs get slower step by step, and then hang. The other disks are healthy."""
    if percent <= 100:
        raise SetupError("the syncs only get slower with more than 100 percent")

    leader = cluster.start()
    load = Load(cluster.running(without=leader), patience=cluster.patience(30, etcd=2))

    millis = 10
    while millis < last_millis:
        millis = min(last_millis, millis * percent / 100)
        leader.disk.sync_seconds = millis / 1000
        sleep(max(1, 3 * millis / 1000))
    latency = load.median_latency(20)
    print(f"{leader.name} is slow;", describe(load.members))

    leader.disk.sync_seconds = 600
    return judge(load.longest_pause(), latency)


@case(has_failure=True)
def slow_follower(cluster, millis=2000, n=5, place=-1):
    """One follower has a slow disk, and the leader fails. The healthy members are a majority."""
    leader = cluster.start(n)
    slow = cluster.after(leader, place)
    load = Load(cluster.running(without=slow), patience=cluster.patience(60, etcd=0.5))
    print(f"healthy: median write {load.median_latency(2):.3f} s")

    slow.disk.sync_seconds = millis / 1000
    sleep(8)
    print(f"{slow.name} is slow: median write {load.median_latency(10):.3f} s")
    print(describe(load.members))

    cluster.fail(leader)
    pause = load.longest_pause()
    latency = load.median_latency(10)
    is_fast = latency < max(0.4, millis / 2000)
    return judge(pause, latency).expect(is_fast, "the healthy majority waits for the slow disk")


@case(has_failure=True, systems=("slots", "stable_log"))
def slow_call_then_restart(cluster, seconds=10, is_read=0, place=0, is_killed=1, down=1):
    """After a slow command or read, a member stops for `down` seconds; with 0, for good."""
    leader = cluster.start()
    callee = cluster.after(leader, 2) if is_read else leader
    verb = "SCAN" if is_read else "SLEEP"
    if not callee.ask(f"{verb} {seconds * 1000}", 100).startswith(":"):
        raise SetupError("the slow call has no answer")

    # With a snapshot, the restart does not repeat the command.
    for member in cluster.members:
        member.ask("SNAPSHOT", 100)
    sleep(1)
    print(describe(cluster.running()))

    victim = cluster.after(leader, place)
    if is_killed:
        cluster.fail(victim)
    else:
        victim.stop(signal.SIGTERM)

    load = Load(cluster.running(), patience=5)
    if down:
        sleep(down)
        victim.launch()
    return judge(load.longest_pause(since=load.began))


@case(has_failure=False)
def first_start(cluster):
    """Two of three new members serve, or warn that they wait. A ready member takes a write."""
    cluster.create()
    first, second, late = cluster.members
    first.launch()
    second.launch()

    serves = until(first.write, 15)
    events = first.events.read_text()
    print("two of three:", "serve" if serves else f"no answer; events:\n{events}")

    late.launch()
    for member in cluster.members:
        if not (until(member.is_ready) and member.write(5)):
            return Outcome(problem=f"{member.name} refuses its first write")
    return Outcome().expect(serves or "warn" in events, "it waits without a warning")


@case(has_failure=False)
def peer_ports_blocked(cluster, seconds=25, count=3):
    """Peer ports are blocked. Only members that answer are ready, and the algorithm stays."""
    cluster.start(has_proxies=True)
    load = Load(cluster.running(), patience=3)

    cluster.links.blocked.update(cluster.members[::-1][:count])
    sleep(seconds)

    running = cluster.running()
    mute = [member.name for member in running if not member.write(2) and member.is_ready()]
    print(describe(running))

    cluster.links.blocked.clear()
    outcome = judge(load.longest_pause())
    sleep(5)

    warnings = re.findall(r"warn event=(\w+)", cluster.members[-1].events.read_text())
    print("warnings:", ", ".join(sorted(set(warnings))) or "none")

    is_abandoned = cluster.members[0].metric("ordering_abandoned")
    outcome.expect(not is_abandoned, "the healthy algorithm is abandoned")
    return outcome.expect(not mute, f"ready, but without answers: {', '.join(mute)}")


def _break_links(cluster, pairs, witness, seconds):
    """Judges the longest pause at any member, and the changes of the leader that `witness` sees."""
    loads = [Load([member]) for member in cluster.members]
    sleep(2)

    leaders, began = witness.leaders_seen(), monotonic()
    for pair in pairs:
        cluster.links.cut(*pair)
    sleep(seconds)

    pauses = [load.longest_gap(began) for load in loads]
    changes = witness.leaders_seen() - leaders
    print(f"{changes} changes of the leader; pauses:", ", ".join(f"{it:.2f} s" for it in pauses))
    return judge(max(pauses)).expect(changes <= MAX_LEADER_CHANGES, f"{changes} leaders")


@case(has_failure=False)
def broken_link(cluster, seconds=15, n=3):
    """One link of the leader breaks. The clients of every member have to be served."""
    leader = cluster.start(n, has_proxies=True)
    pair = (leader, cluster.after(leader, 1))
    return _break_links(cluster, [pair], cluster.after(leader, 2), seconds)


@case(has_failure=False)
def star(cluster, seconds=15, n=5):
    """Only the links of one follower work. The clients of every member have to be served."""
    hub = cluster.after(cluster.start(n, has_proxies=True), 2)
    return _break_links(cluster, combinations(cluster.running(without=hub), 2), hub, seconds)


@case(has_failure=True)
def distant_member(cluster, millis=400, n=5):
    """The member after the leader has this round trip, and the leader fails."""
    leader = cluster.start(n, has_proxies=True)
    distant = cluster.after(leader, 1)
    Load([distant], patience=5)
    load = Load(cluster.running(without=distant), patience=0.5 + 2 * millis / 1000 * (n < 5))
    cluster.links.round_trips[distant] = millis / 1000
    sleep(10)

    cluster.fail(cluster.leader())
    return judge(load.longest_pause(), load.median_latency(5))

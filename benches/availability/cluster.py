"""The members of one run, for example `cluster.fail(cluster.start())`."""

from time import sleep

from links import Links
from members import SYSTEMS
from ports import MAX_MEMBERS, Ports, require_free
from threads import spawn, until

WARM_UP_WRITES = 150


class SetupError(Exception):
    """The run has not reached the situation that it is to measure."""


class Cluster:
    def __init__(self, system, program, first_port, failure):
        self.members = []
        self.links = None
        self._system = system
        self._program = program
        self._first_port = first_port
        self._failure = failure

    def create(self, n=3):
        """Creates the members without their processes."""
        if not 3 <= n <= MAX_MEMBERS:
            raise SetupError(f"a cluster has 3 to {MAX_MEMBERS} members, not {n}")
        require_free(self._first_port)

        ports = [Ports.of(self._first_port, index) for index in range(n)]
        self.members = [SYSTEMS[self._system](self._program, index, ports) for index in range(n)]

    def start(self, n=3, has_proxies=False):
        """Starts a cluster, warms it up, and returns its leader."""
        self.create(n)
        if has_proxies:
            self.links = Links(self.members)
        for member in self.members:
            member.launch()

        first = self.members[0]
        if not until(lambda: self._have_started() and first.write(5)):
            raise SetupError("the new cluster answers no write")

        sleep(1)
        for _ in range(WARM_UP_WRITES):
            first.write(5)
        return self.leader()

    def _have_started(self):
        for member in self.members:
            if not member.is_running():
                raise SetupError(f"{member.name} has exited: {member.events.read_text()[-300:]}")
        return all(member.is_ready() for member in self.members)

    def running(self, without=None):
        return [member for member in self.members if member.is_running() and member is not without]

    def leader(self):
        """Under an algorithm this is p0, which has had the first writes."""
        leader = until(lambda: next((member for member in self.running() if member.leads()), None))
        if not leader:
            raise SetupError("no member leads")
        return leader

    def followers_first(self, leader):
        return self.running(without=leader) + [leader]

    def after(self, member, places):
        return self.members[(member.index + places) % len(self.members)]

    def patience(self, seconds, etcd):
        """How long a client waits before it retries. etcd can drop a write in an election."""
        return etcd if self._system == "etcd" else seconds

    def fail(self, member):
        """A suspended member closes no connection, like a machine that has lost its power."""
        if self._failure == "suspended":
            member.suspend()
        else:
            member.stop()

    def stall(self, members, seconds):
        """Stalls these disks while one write is under way, and waits for the end."""
        for member in members:
            member.disk.stall(seconds)

        writer = spawn(self.leader().write, seconds + 5)
        sleep(seconds)
        writer.join()

    def close(self):
        for member in self.members:
            member.stop()

"""How each system is started and asked, for example `member.launch()` and `member.write()`."""

import http.client
import json
import os
import re
import signal
import socket
from contextlib import closing, suppress
from pathlib import Path

from disk import Disk
from ports import HOST, address


class Member:
    """A process with its disk. Its data and its events are in the current directory."""

    LEADER_METRIC = "leads"
    LEADER_EVENT = "event=leader "

    def __init__(self, program, index, all_ports):
        self.program = program
        self.index = index
        self.all_ports = all_ports
        self.ports = all_ports[index]
        self.name = f"p{index}"
        self.events = Path(f"{self.name}.log")
        self.disk = Disk()
        self.has_proxies = False
        self._process = None
        self._is_suspended = False

    def launch(self):
        """Starts the process, in the place of a suspended one if there is any."""
        self.stop()
        with self.events.open("a") as events:
            self._process = self.disk.start([self.program, *self._arguments()], events)
        self._is_suspended = False

    def stop(self, how=signal.SIGKILL):
        if self._process:
            self._process.send_signal(how)
            self._process.wait(200)

    def suspend(self):
        self._process.send_signal(signal.SIGSTOP)
        self._is_suspended = True

    def resume(self):
        self._process.send_signal(signal.SIGCONT)
        self._is_suspended = False

    def is_running(self):
        return self._process is not None and self._process.poll() is None and not self._is_suspended

    def leads(self):
        return bool(self.metric(self.LEADER_METRIC))

    def leaders_seen(self):
        return len(re.findall(self.LEADER_EVENT, self.events.read_text()))

    def open_files(self):
        """The targets of its descriptors, such as `socket:[4711]`."""
        names = []
        with suppress(OSError, AttributeError):
            for entry in os.scandir(f"/proc/{self._process.pid}/fd"):
                with suppress(OSError):
                    names.append(os.readlink(entry.path))
        return names

    def _own_ports(self):
        """Where it listens for peers and for clients."""
        ports = self.ports
        if self.has_proxies:
            return ports.behind_peer, ports.behind_client
        return ports.peer, ports.client

    def metric(self, name):
        """Returns None without an answer, or if the system has no such metric."""
        found = re.search(rf"^\w+?_{name} (\S+)", self._metrics(), re.MULTILINE)
        return found and float(found[1])

    def _metrics(self):
        return self._http("/metrics")

    def _http(self, path, body=None, seconds=2):
        """Returns the body of an answer with the status 200, and otherwise an empty text."""
        server = http.client.HTTPConnection(HOST, self._own_ports()[1], timeout=seconds)
        with suppress(OSError, http.client.HTTPException), closing(server):
            server.request("POST" if body else "GET", path, body and json.dumps(body))
            answer = server.getresponse()
            if answer.status == 200:
                return answer.read().decode() or "ok"
        return ""


class Heardof(Member):
    """What the store and the embedded log share."""

    def write(self, seconds=1):
        return self.ask("INCR a", seconds).startswith(":")

    def ask(self, line, seconds=2):
        """Returns the answer, or an empty text."""
        target = (HOST, self._request_port())
        with suppress(OSError), socket.create_connection(target, seconds) as server:
            server.sendall(line.encode() + b"\r\n")
            return server.recv(1 << 16).decode()
        return ""

    def describe(self):
        timeout = (self.metric("timeout_microseconds") or 0) / 1e6
        return f"{self.name} ready={self.is_ready():d} time-out={timeout:.2f} s"

    def _arguments(self):
        peers = ",".join(address(ports.peer) for ports in self.all_ports)
        clients = ",".join(address(ports.client) for ports in self.all_ports)
        own_peer, own_client = map(address, self._own_ports())
        listen = ["--listen-peers", own_peer, "--listen-clients", own_client] * self.has_proxies
        return self._cluster_arguments(str(self.index), peers, clients) + listen


class Store(Heardof):
    def is_ready(self):
        return bool(self._http("/ready"))

    def _request_port(self):
        return self._own_ports()[1]

    def _cluster_arguments(self, index, peers, clients):
        return ["--id", index, "--peers", peers, "--clients", clients, "--storage", self.name]


class Slots(Heardof):
    """`crates/log/examples/availability.rs`."""

    ORDERING = "slots"

    def is_ready(self):
        return bool(self.metric("ready"))

    def _metrics(self):
        return self.ask("METRICS")

    def _request_port(self):
        return self.ports.service

    def _cluster_arguments(self, index, peers, clients):
        return [self.ORDERING, index, peers, clients, self.name, address(self.ports.service)]


class StableLog(Slots):
    ORDERING = "stable_log"


class Etcd(Member):
    LEADER_METRIC = "server_is_leader"
    LEADER_EVENT = "elected leader|changed leader"

    def write(self, seconds=1):
        return bool(self._http("/v3/kv/put", {"key": "YQ==", "value": "YQ=="}, seconds))

    def is_ready(self):
        return bool(self._http("/health"))

    def describe(self):
        # Its health check needs a quorum, so it could delay the case.
        return self.name

    def _arguments(self):
        peers = [f"p{k}=http://{address(ports.peer)}" for k, ports in enumerate(self.all_ports)]
        own_peer, own_client = map(address, self._own_ports())
        return [
            f"--pre-vote={str(self.has_proxies).lower()}",
            f"--name={self.name}",
            f"--data-dir={self.name}",
            f"--initial-cluster={','.join(peers)}",
            f"--listen-peer-urls=http://{own_peer}",
            f"--initial-advertise-peer-urls=http://{address(self.ports.peer)}",
            f"--listen-client-urls=http://{own_client}",
            f"--advertise-client-urls=http://{address(self.ports.client)}",
        ]


SYSTEMS = {"store": Store, "slots": Slots, "stable_log": StableLog, "etcd": Etcd}


def describe(members):
    return ", ".join(member.describe() for member in members)

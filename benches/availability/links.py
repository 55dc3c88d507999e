"""TCP proxies before the ports of the members. For example, `links.cut(a, b)` lets nothing pass
between two members, and their connections stay open."""

import math
import queue
import socket
import struct
from contextlib import suppress
from time import monotonic, sleep

from ports import HOST
from threads import spawn, until

NETLINK_SOCK_DIAG = 4
SOCK_DIAG_BY_FAMILY = 20
NLM_F_REQUEST = 1
# The place of `idiag_inode` in an answer.
INODE_OFFSET = 84


def _inode(port, remote_port):
    """The inode of a TCP socket, or None. See sock_diag(7); /proc/net/tcp would list all sockets."""
    host = socket.inet_aton(HOST)
    request = struct.pack("=BBxxi", socket.AF_INET, socket.IPPROTO_TCP, -1)
    request += struct.pack("!HH16s16sIq", port, remote_port, host, host, 0, -1)
    header = struct.pack("=IHH8x", 16 + len(request), SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST)

    with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, NETLINK_SOCK_DIAG) as kernel:
        kernel.send(header + request)
        answer = kernel.recv(4096)

    is_found = struct.unpack_from("=H", answer, 4)[0] == SOCK_DIAG_BY_FAMILY
    return struct.unpack_from("=I", answer, INODE_OFFSET)[0] if is_found else None


class Links:
    def __init__(self, members):
        # The members whose peer ports pass no data.
        self.blocked = set()
        # Seconds, by member.
        self.round_trips = {}
        self._members = members
        self._broken = set()

        for member in members:
            member.has_proxies = True
            ports = member.ports
            self._listen(member, ports.peer, ports.behind_peer, is_peer_port=True)
            self._listen(member, ports.client, ports.behind_client, is_peer_port=False)

    def cut(self, one, other):
        self._broken.add(frozenset([one, other]))

    def _listen(self, member, port, target, is_peer_port):
        spawn(self._accept, socket.create_server((HOST, port)), member, target, is_peer_port)

    def _accept(self, listener, member, target, is_peer_port):
        while True:
            caller, (_, port) = listener.accept()
            try:
                callee = socket.create_connection((HOST, target))
            except OSError:
                caller.close()
                continue

            pair = frozenset([member, self._owner(port, listener.getsockname()[1])])
            firewall = member if is_peer_port else None
            spawn(self._read, caller, callee, pair, firewall)
            spawn(self._read, callee, caller, pair, firewall)

    def _owner(self, port, proxy_port):
        """The member that has connected from this port, or None."""
        name = f"socket:[{_inode(port, proxy_port)}]"
        return next((it for it in self._members if name in it.open_files()), None)

    def _read(self, source, sink, pair, firewall):
        # A short queue keeps the back pressure of the receiver.
        pieces = queue.Queue(256)
        spawn(self._write, pieces, sink, pair, firewall)

        with suppress(OSError):
            while data := source.recv(1 << 16):
                delay = max(self.round_trips.get(member, 0) for member in pair) / 2
                pieces.put((monotonic() + delay, data))
        pieces.put((0, b""))

    def _write(self, pieces, sink, pair, firewall):
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                due, data = pieces.get()
                sleep(max(0, due - monotonic()))
                until(lambda: pair not in self._broken and firewall not in self.blocked, math.inf)
                if not data:
                    break
                sink.sendall(data)

        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

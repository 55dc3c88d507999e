"""A TCP proxy before a peer port. With `is_blocking = True`, its connections pass no data."""

import math
import socket
from contextlib import suppress

from ports import HOST
from threads import spawn, until


class Firewall:
    def __init__(self, ports):
        self.is_blocking = False
        spawn(self._accept, socket.create_server((HOST, ports.peer)), ports.behind_firewall)

    def _accept(self, listener, target):
        while True:
            caller, _ = listener.accept()
            try:
                callee = socket.create_connection((HOST, target))
            except OSError:
                caller.close()
                continue

            spawn(self._forward, caller, callee)
            spawn(self._forward, callee, caller)

    def _forward(self, source, sink):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with suppress(OSError):
            while data := source.recv(1 << 16):
                until(lambda: not self.is_blocking, math.inf)
                sink.sendall(data)

        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

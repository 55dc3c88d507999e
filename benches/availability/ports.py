"""The ports of one cluster. For example, `Ports.of(26000, 1).client` is 26007."""

import socket
from typing import NamedTuple

HOST = "127.0.0.1"
MAX_MEMBERS = 7


class Ports(NamedTuple):
    """The ports of one member."""

    peer: int
    behind_peer: int
    client: int
    behind_client: int
    service: int

    @staticmethod
    def of(first_port, member):
        count = len(Ports._fields)
        first = first_port + member * count
        return Ports(*range(first, first + count))


PORTS_PER_CLUSTER = MAX_MEMBERS * len(Ports._fields)


def address(port):
    return f"{HOST}:{port}"


def require_free(first_port):
    """Raises OSError if a port is in use, because the clients would write to that server."""
    for port in range(first_port, first_port + PORTS_PER_CLUSTER):
        socket.create_server((HOST, port)).close()

"""Gives any program a disk with a chosen latency, for example `disk.sync_seconds = 0.8`.

A seccomp filter hands each `fsync` and `fdatasync` to this process, which reports success after the
delay and syncs nothing. That also works for programs without libc, such as etcd. The constants are
those of Linux on x86-64; see seccomp_unotify(2).
"""

import ctypes
import fcntl
import os
import select
import signal
import socket
import struct
import subprocess
from contextlib import suppress
from time import monotonic, sleep

from threads import spawn

SYS_FSYNC = 74
SYS_FDATASYNC = 75
SYS_SECCOMP = 317
PR_SET_PDEATHSIG = 1
PR_SET_NO_NEW_PRIVS = 38
SECCOMP_SET_MODE_FILTER = 1
SECCOMP_FILTER_FLAG_NEW_LISTENER = 8
SECCOMP_RET_ALLOW = 0x7FFF0000
SECCOMP_RET_USER_NOTIF = 0x7FC00000
SECCOMP_IOCTL_NOTIF_RECV = 0xC0502100
SECCOMP_IOCTL_NOTIF_SEND = 0xC0182101
NOTIFICATION_BYTES = 80
BPF_LOAD = 0x20
BPF_JUMP_IF_EQUAL = 0x15
BPF_RETURN = 0x06

# Operation, instructions to skip if true and if false, operand. Offset 0 is the system call.
FILTER = [
    (BPF_LOAD, 0, 0, 0),
    (BPF_JUMP_IF_EQUAL, 2, 0, SYS_FSYNC),
    (BPF_JUMP_IF_EQUAL, 1, 0, SYS_FDATASYNC),
    (BPF_RETURN, 0, 0, SECCOMP_RET_ALLOW),
    (BPF_RETURN, 0, 0, SECCOMP_RET_USER_NOTIF),
]

libc = ctypes.CDLL(None)


class Disk:
    def __init__(self):
        self.sync_seconds = 0
        self._stalled_until = 0

    def stall(self, seconds):
        """No sync that begins in the next seconds ends before they are over."""
        self._stalled_until = monotonic() + seconds

    def start(self, command, output):
        """Starts a process on this disk. It is killed when the calling thread ends."""
        parent, child = socket.socketpair()
        with parent, child:
            process = subprocess.Popen(
                command,
                stdout=output,
                stderr=output,
                env=dict(os.environ, HEARDOF_NEW_CLUSTER="1"),
                preexec_fn=lambda: _prepare_child(child),
            )
            _, [listener], _, _ = socket.recv_fds(parent, 1, 1)

        spawn(self._serve, process, listener)
        return process

    def _serve(self, process, listener):
        while process.poll() is None:
            # A signal to the member withdraws its call.
            with suppress(OSError):
                if select.select([listener], [], [], 0.2)[0]:
                    self._receive(listener)

    def _receive(self, listener):
        notification = bytearray(NOTIFICATION_BYTES)
        fcntl.ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, notification)
        [call_id] = struct.unpack_from("Q", notification)

        delay = max(self.sync_seconds, self._stalled_until - monotonic())
        if delay:
            spawn(_complete, listener, call_id, delay)
        else:
            _complete(listener, call_id, 0)


def _complete(listener, call_id, delay):
    sleep(delay)
    success = bytearray(struct.pack("QqiI", call_id, 0, 0, 0))
    with suppress(OSError):
        fcntl.ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, success)


def _prepare_child(channel):
    """Installs the filter between fork and exec, and sends its listener to the parent."""
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL, 0, 0, 0)
    libc.prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)

    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *rule) for rule in FILTER))
    program = struct.pack("HP", len(FILTER), ctypes.addressof(code))
    listener = libc.syscall(
        SYS_SECCOMP, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, program
    )
    socket.send_fds(channel, [b"."], [listener])

"""Runs trials side by side, each in its own process and directory and on its own ports."""

import multiprocessing
import multiprocessing.connection
import os
import signal
import sys
import traceback
from contextlib import closing
from typing import NamedTuple

from cases import CASES, Outcome
from cluster import Cluster
from ports import PORTS_PER_CLUSTER

# The file in the directory of a trial with what its case has printed.
TRANSCRIPT = "case.log"


class Trial(NamedTuple):
    """One run, such as `Trial("slow-follower 800", "killed", "etcd", 1)`."""

    case: str
    failure: str | None
    system: str
    repetition: int

    def __str__(self):
        return " ".join(str(part) for part in self if part)

    def directory(self, root):
        return root / str(self).replace(" ", "_")


def run_all(trials, options, root):
    """Yields each trial with its outcome, in the order in which they end."""
    waiting = list(trials)
    free_ports = [options.port + job * PORTS_PER_CLUSTER for job in range(options.jobs)]
    active = {}
    try:
        while waiting or active:
            while waiting and free_ports:
                trial = waiting.pop(0)
                port = free_ports.pop(0)
                receiver, process = _start(trial, options.programs[trial.system], port, root)
                active[receiver] = (trial, port, process)

            for receiver in multiprocessing.connection.wait(list(active)):
                trial, port, process = active.pop(receiver)
                outcome = _receive(receiver)
                process.join()
                free_ports.append(port)
                yield trial, outcome
    finally:
        for _, _, process in active.values():
            process.terminate()
            process.join()


def _start(*arguments):
    # A forked process inherits the handler of SIGTERM, and so stops its members.
    context = multiprocessing.get_context("fork")
    receiver, sender = context.Pipe(duplex=False)
    with sender:
        process = context.Process(target=_run, args=(*arguments, sender))
        process.start()
    return receiver, process


def _receive(receiver):
    try:
        with receiver:
            return receiver.recv()
    except EOFError:
        return Outcome(problem="the run has ended without a result", is_setup_error=True)


def _run(trial, program, port, root, sender):
    # The parent handles an interrupt.
    signal.signal(signal.SIGINT, lambda *_: None)

    trial.directory(root).mkdir()
    os.chdir(trial.directory(root))
    sys.stdout = open(TRANSCRIPT, "w", buffering=1)

    name, *numbers = trial.case.split()
    try:
        with closing(Cluster(trial.system, program, port, trial.failure)) as cluster:
            outcome = CASES[name](cluster, *map(int, numbers))
    except Exception as error:
        traceback.print_exc(file=sys.stdout)
        outcome = Outcome(problem=f"{type(error).__name__}: {error}", is_setup_error=True)
    sender.send(outcome)

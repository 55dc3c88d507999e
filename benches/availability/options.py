"""The command line, for example `run --etcd etcd --runs 1 'slow-follower 800'`."""

import argparse
import os
import platform
import re
import shutil

from cases import CASES
from members import SYSTEMS
from ports import PORTS_PER_CLUSTER

GROUPS = {
    "table": [
        "leader-dies",
        "stall-then-kill",
        "kill-in-stall",
        "stall-then-kill 10 1 0 2 90",
        "passing-stall 10 3 1 10",
        "distant-member",
        "broken-link",
        "star",
    ],
    "others": [
        "dying-disk 5000 130",
        "slow-follower 800",
        "peer-ports-blocked",
        "slow-call-then-restart 10 0 1 1",
        "first-start",
    ],
}
FAILURES = ["killed", "suspended"]

# Linux takes the ports of outgoing connections from above this one.
PORT_LIMIT = 32000

EXAMPLES = """
examples:
  benches/availability/run --store target/release/heardof-store --etcd etcd \\
      --stable-log target/release/examples/availability
  benches/availability/run --etcd etcd --runs 1 'slow-follower 800' first-start

exit codes: 0 all runs passed, or only etcd failed; 1 a run failed; 2 usage or set-up"""


def parse():
    parser = _parser()
    options = parser.parse_intermixed_args()
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        parser.error("the simulated disks need Linux on x86-64")
    if options.port + options.jobs * PORTS_PER_CLUSTER > PORT_LIMIT:
        parser.error(f"the ports must stay below {PORT_LIMIT}; lower --port or --jobs")

    options.programs = {name: path for name in SYSTEMS if (path := getattr(options, name))}
    if not options.programs:
        parser.error("name a program with --store, --slots, --stable-log or --etcd")

    chosen = [case for group in options.cases for case in group]
    options.cases = list(dict.fromkeys(chosen)) or GROUPS["table"]
    options.failures = FAILURES if options.failure == "both" else [options.failure]
    return options


def _parser():
    parser = argparse.ArgumentParser(
        description="Measures how long clients wait after a fault, and prints Markdown tables.",
        epilog=_list_cases() + EXAMPLES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    add = parser.add_argument
    add("cases", nargs="*", type=_cases, metavar="CASE", help="a case or a group [default: table]")

    for flag, text in [
        ("--store", "heardof-store"),
        ("--slots", "the log's example `availability`, ordered by the slots"),
        ("--stable-log", "the same program, ordered by stable_log"),
        ("--etcd", "etcd 3.4"),
    ]:
        add(flag, type=_program, metavar="PROGRAM", help=text)

    for flag, default, text in [
        ("--runs", 3, "repetitions of each case"),
        ("--jobs", 4, "clusters that run at the same time"),
        ("--port", 26000, f"the first port; each job takes {PORTS_PER_CLUSTER}"),
    ]:
        add(flag, type=_positive, default=default, metavar="N", help=f"{text} [default: {default}]")

    add(
        "--failure",
        choices=[*FAILURES, "both"],
        default="both",
        help="whether a failing member gets SIGKILL or SIGSTOP [default: both]",
    )
    add("--keep", action="store_true", help="keep the data and the events of all members")
    add("--verbose", action="store_true", help="print the observations of passed runs, too")
    return parser


def _list_cases():
    text = "cases, with the defaults of their numbers:\n"
    for name, function in CASES.items():
        text += f"  {' '.join([name, *map(str, function.numbers)])}\n      {function.__doc__}\n"

    text += "\ngroups:\n"
    for name, cases in GROUPS.items():
        text += f"  {name}\n" + "".join(f"      {case}\n" for case in cases)
    return text


def _cases(text):
    if text in GROUPS:
        return GROUPS[text]

    name, *numbers = text.split() or [""]
    if name not in CASES:
        hint = "see --help, and quote a case together with its numbers"
        raise argparse.ArgumentTypeError(f"unknown case `{name}`; {hint}")

    limit = len(CASES[name].numbers)
    if len(numbers) > limit or not all(re.fullmatch(r"-?\d+", number) for number in numbers):
        raise argparse.ArgumentTypeError(f"{name} takes integers, at most {limit}")
    return [" ".join([name, *numbers])]


def _program(text):
    path = shutil.which(text)
    if not path:
        raise argparse.ArgumentTypeError(f"`{text}` is not an executable program")
    return os.path.abspath(path)


def _positive(text):
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"expected a positive integer, not `{text}`")
    return int(text)

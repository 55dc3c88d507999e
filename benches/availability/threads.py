"""Background threads and polling, for example `until(member.is_ready, 5)`."""

import threading
from time import monotonic, sleep

POLL_SECONDS = 0.05


def spawn(function, *arguments):
    """Starts a thread that ends with the process."""
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def until(condition, seconds=60):
    """Returns the first true result of `condition`, or its last result after `seconds`."""
    deadline = monotonic() + seconds
    while not (result := condition()) and monotonic() < deadline:
        sleep(POLL_SECONDS)
    return result

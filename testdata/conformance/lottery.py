"""Implements lottery.rs with its own random choices, and does not report its ticket."""

import json
import random
import sys

random.seed(0)
for line in sys.stdin:
    call = json.loads(line)
    op = call["op"]
    if op == "init":
        me, n, adds = call["id"], call["n"], call["parameters"]["adds"]
        ticket, best, lucky = 0, 0, call["input"]
    elif op == "restart":
        best = random.choice([0, best])
    elif op == "update" and call["round"] == "Draw":
        if call["request"] is not None:
            ticket = random.choice([1, 2, 3])
            lucky = call["coin"]
    elif op == "update":
        mailbox = call["mailbox"]
        assert mailbox.get(str(me), ticket) == ticket, "the run follows the choices of the program"
        if 2 * len(mailbox) > n:
            best = max(mailbox.values()) + adds

    answer = {"state": {"best": best}}
    if op == "send":
        message = lucky if call["round"] == "Draw" else ticket
        answer = {"messages": {to: message for to in range(n)}}
    print(json.dumps(answer), flush=True)

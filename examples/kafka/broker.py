"""A broker for Kafka's transactions, and the adapter that tests it against kafka.rs:

    heardof conform kafka.rs -- python3 broker.py
"""

import json
import sys


class Broker:
    """The handlers of an RPC server. They know nothing of rounds, and return the epoch."""

    def __init__(self):
        self.epoch = 0
        self.markers = []
        self.in_transaction = False

    def produce(self, epoch, sequence):
        if epoch == self.epoch and sequence == len(self.markers):
            self.in_transaction = True
        return self.epoch

    def end(self, epoch, commit):
        if epoch == self.epoch and self.in_transaction:
            self.markers.append(commit)
            self.in_transaction = False
            self.epoch += 1
        return self.epoch


class Adapter:
    """Calls a handler for each message of a mailbox, and sends the responses in the next round."""

    BROKER = 1

    def init(self, call):
        if call["id"] != self.BROKER:
            return {"skip": True}
        self.broker = Broker()
        self.responses = {}
        return self.state()

    def send(self, call):
        responses, self.responses = self.responses, {}
        return {"messages": responses}

    def update(self, call):
        handlers = {"Produce": self.broker.produce, "End": self.broker.end}
        for sender, message in call["mailbox"].items():
            [(method, arguments)] = message.items()
            self.responses[sender] = [message, handlers[method](**arguments)]
        return self.state()

    def state(self):
        broker = self.broker
        fields = {"epoch": broker.epoch, "outcomes": broker.markers, "open": broker.in_transaction}
        return {"state": fields}


if __name__ == "__main__":
    adapter = Adapter()
    for line in sys.stdin:
        call = json.loads(line)
        print(json.dumps(getattr(adapter, call["op"])(call)), flush=True)

"""An API that accepts batches at /orders and lists the entries of the journal `items` at /items. It throttles every seventh request."""
import itertools
import json
import sys
import threading
import time
from pathlib import Path
from typing import Any

from mocks import Handler, Journal, serve

PAGE = 200
LOCK, REQUESTS = threading.Lock(), itertools.count(1)
RECEIVED, JOURNAL = Journal(Path(sys.argv[2], "received")), Journal(Path(sys.argv[2], "items"))
ITEMS: list[Any] = []


class Api(Handler):
    def admits(self) -> bool:
        if self.headers["Authorization"] != "Bearer s3cret":
            self.reply(401, "no valid token")
        elif next(REQUESTS) % 7 == 0:
            self.reply(429, "slow down", {"Retry-After": "0"})
        else:
            return True
        return False

    def do_POST(self) -> None:
        orders = json.loads(self.body())
        if not self.admits():
            return
        if any("id" not in order for order in orders):
            return self.reply(422, "an order has no id")
        time.sleep(orders[0].get("delay", 0))
        if "status" in orders[0]:
            return self.reply(orders[0]["status"], "the order has asked for this status")
        with LOCK:
            RECEIVED.append(orders)
        self.reply(200, "ok")

    def do_GET(self) -> None:
        if not self.admits():
            return
        with LOCK:
            ITEMS.extend(JOURNAL.new_entries())
        first = int(self.target()[1].get("cursor", 0))
        self.reply(200, {"items": ITEMS[first:first + PAGE], "next": str(first + PAGE) if first + PAGE < len(ITEMS) else None})


serve(Api)

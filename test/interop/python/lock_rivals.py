"""Two clients want one lock. Prints "holds" when the first has it. When the second has it, it prints how many do.

Arguments: host:port of the first, host:port of the second, path of the lock.
"""
import os
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

first, second = KazooClient(sys.argv[1], timeout=4), KazooClient(sys.argv[2], timeout=30)
first.start()
second.start()
first.Lock(sys.argv[3]).acquire()


def stay_busy():
    """Each request postpones kazoo's ping, and with it the read timeout."""
    while True:
        first.exists_async("/")
        time.sleep(0.5)


threading.Thread(target=stay_busy, daemon=True).start()
print("holds", flush=True)
KazooRetry(max_tries=-1, max_delay=0.2)(second.Lock(sys.argv[3]).acquire)
print("two holders" if first.connected else "one holder", flush=True)
os._exit(0)

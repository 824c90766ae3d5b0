"""Two clients want one lock. Prints "holds" when the first has it. When the second has it, the first asks its server:
"two holders" means that the server still shows its lock, "one holder" that it does not and has disconnected it.

Arguments: host:port of the first, host:port of the second, path of the lock.
"""
import os
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.retry import KazooRetry

first, second = KazooClient(sys.argv[1], timeout=4), KazooClient(sys.argv[2], timeout=30)
first.start(timeout=60)
second.start(timeout=60)
lock = first.Lock(sys.argv[3])
KazooRetry(max_tries=-1, max_delay=0.2)(lock.acquire)
disconnected = threading.Event()
first.add_listener(lambda state: disconnected.set())
if not first.connected:
    disconnected.set()


def stay_busy():
    """Each request postpones kazoo's ping, and with it the read timeout."""
    while True:
        first.exists_async("/")
        time.sleep(0.5)


threading.Thread(target=stay_busy, daemon=True).start()
print("holds", flush=True)
KazooRetry(max_tries=-1, max_delay=0.2)(second.Lock(sys.argv[3]).acquire)
answer = first.exists_async(f"{lock.path}/{lock.node}")
while not disconnected.is_set() and not answer.ready():
    time.sleep(0.01)
if answer.ready() and answer.successful() and answer.value is not None:
    print("two holders", flush=True)
elif disconnected.wait(30):
    print("one holder", flush=True)
os._exit(0)

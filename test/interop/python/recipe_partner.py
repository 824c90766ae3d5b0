"""kazoo's side of recipes that Zoon's client uses on the same paths; see recipes_together_test.ts.

Argument: address of the server. Prints what it got, one line a recipe.
"""

import sys

from kazoo.client import KazooClient
from kazoo.recipe.barrier import Barrier, DoubleBarrier
from kazoo.recipe.queue import LockingQueue

client = KazooClient(hosts=sys.argv[1], timeout=30)
client.start()

counter = client.Counter("/kazoo/counter")
counter += 5
print("counter", counter.value, flush=True)

queue = LockingQueue(client, "/kazoo/queue")
print("queue", queue.get(timeout=30).decode(), flush=True)
queue.consume()
queue.put(b"from kazoo", priority=7)

print("barrier", Barrier(client, "/kazoo/barrier").wait(timeout=30), flush=True)

double = DoubleBarrier(client, "/kazoo/double", 2)
double.enter()
print("entered", flush=True)
double.leave()
print("left", flush=True)
client.stop()

"""Takes a lock of kazoo's again and again until standard input ends; see java/LockContender.java.

Arguments: kind (stock, or curator for a lock that Curator waits for), path, address of the server.
"""

import select
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError
from kazoo.recipe.lock import Lock


class CuratorLock(Lock):
    """A lock that excludes Curator's locks, and is excluded by them."""

    _NODE_NAME = "-lock-"
    _EXCLUDE_NAMES = ["-lock-"]


kind, path, address = sys.argv[1:]
client = KazooClient(hosts=address, timeout=30)
client.start()
client.ensure_path(path)
holds = overlaps = 0
while not select.select([sys.stdin], [], [], 0)[0]:
    # Servers delete the lock's parent when it is empty, and kazoo does not create it again.
    lock = (Lock if kind == "stock" else CuratorLock)(client, path)
    if not lock.acquire(timeout=30):
        raise TimeoutError("no lock within 30 s")
    try:
        client.create("/in", ephemeral=True)
        time.sleep(0.002)
        client.delete("/in")
        holds += 1
        if holds == 50:
            print("enough", flush=True)
    except NodeExistsError:
        overlaps += 1
    finally:
        lock.release()
print(overlaps, "overlaps")
client.stop()

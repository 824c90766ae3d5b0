"""Holds and waits for kazoo's recipes until standard input ends, for console_test.ts."""
import os
import sys
import threading
import time

from kazoo.client import KazooClient

zk = KazooClient(sys.argv[1])
zk.start()


def wait_behind(acquire, path, count):
    threading.Thread(target=acquire, daemon=True).start()
    while not zk.exists(path) or len(zk.get_children(path)) < count:
        time.sleep(0.01)


zk.Semaphore("/idle", "only", max_leases=2).acquire()
zk.Semaphore("/pool", "first", max_leases=1).acquire()
wait_behind(zk.Semaphore("/pool", "second", max_leases=1).acquire, "/pool-__lock__", 1)
wait_behind(zk.Semaphore("/pool", "third", max_leases=1).acquire, "/pool-__lock__", 2)
zk.Lock("/lock", "first").acquire()
wait_behind(zk.Lock("/lock", "second").acquire, "/lock", 2)
zk.ReadLock("/rw", "first").acquire()
zk.ReadLock("/rw", "second").acquire()
wait_behind(zk.WriteLock("/rw", "third").acquire, "/rw", 3)
zk.Party("/party", "guest").join()
print("ready", flush=True)
sys.stdin.read()
os._exit(0)

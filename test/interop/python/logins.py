"""kazoo connects in several ways. The argument is JSON: {name: {option: value}}. Prints "NAME ID…", the ids that the
server knows, or "NAME failed: why"."""
import json
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import InvalidACLError
from kazoo.security import make_acl


def ids_of(name, options):
    client = KazooClient(timeout=30, connection_retry={"max_tries": 1}, **options)
    try:
        client.start(timeout=30)
        path = "/kazoo-" + name
        try:
            # In the place of "auth" the server puts all ids that it is sure of.
            client.create(path, acl=[make_acl("auth", "", all=True)])
        except InvalidACLError:
            return "nobody"
        return " ".join(f"{acl.id.scheme}:{acl.id.id}" for acl in client.get_acls(path)[0])
    finally:
        client.stop()
        client.close()


for each, given in json.loads(sys.argv[1]).items():
    try:
        print(each, ids_of(each, given), flush=True)
    except Exception as problem:
        print(each, "failed:", type(problem).__name__, problem, flush=True)

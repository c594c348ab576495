"""Waits until this node may join. Prints where the lost node was whose place it takes, if there is one.

Only one node may join at a time, so each waits for those before it. A node that others remember, and that has no volume
any more, is lost for good.
"""

import os
import sys
import time

from cassandra import DriverException
from cassandra.cluster import NoHostAvailable

from login import cluster_at


def places(port):
    """Those of all nodes, in the order of their slots, and which of them is this node."""
    with open("peers") as file:
        found = dict(line.split("=") for line in file.read().split())[port].split(",")
    return found, found.index(f"{os.environ['STARLING_ADVERTISED']}:{os.environ['PORT_' + port.upper()]}")


def known_to(place):
    with cluster_at(*place.rsplit(":", 1)) as cluster:
        rows = cluster.connect().execute("SELECT peer, peer_port FROM system.peers_v2")
        return {f"{row.peer}:{row.peer_port}" for row in rows}


while True:
    clients, own = places("cql")
    try:
        # Nodes that join at once choose the same tokens, and one of them drops out of the ring.
        if own < int(os.environ["STARLING_SLOT"]):
            raise OSError("not all of them are placed")
        known = [known_to(place) for place in clients[:own] or clients[1:2]]
        break
    except (NoHostAvailable, DriverException, OSError) as error:
        print(f"waits for the nodes before it: {error}", file=sys.stderr, flush=True)
        time.sleep(5)
living, own = places("storage")
# The lost one may have had the address that this one has now.
del living[own]
print(*sorted(set().union(*known) - set(living))[:1])

"""Connects the package's own tools to one node. With the option auth, they have their own role."""

from pathlib import Path

from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster
from cassandra.policies import WhiteListRoundRobinPolicy

ROLE = "starling"


def secret(name):
    return Path(name).read_text().rstrip("\n")


def cluster_at(host, port, credentials=None, **options):
    if credentials is None and Path("internal").exists():
        credentials = (ROLE, secret("internal"))
    return Cluster(
        [host],
        port=int(port),
        auth_provider=credentials and PlainTextAuthProvider(*credentials),
        load_balancing_policy=WhiteListRoundRobinPolicy([host]),
        **{"connect_timeout": 10, **options},
    )

"""`roles.py REPLICAS` sets up the roles after a start. It can be repeated after a failure at any step."""

import os
import sys
import time

from cassandra.cluster import NoHostAvailable

from login import ROLE, cluster_at, secret

NODE = (os.environ["HOST"], os.environ["PORT_CQL"])
SUPERUSER = "CREATE ROLE IF NOT EXISTS %s WITH SUPERUSER = true AND LOGIN = true AND PASSWORD = %s"
DEFAULT = ("cassandra", "cassandra")


def accepts(credentials):
    try:
        with cluster_at(*NODE, credentials) as cluster:
            cluster.connect()
        return True
    except NoHostAvailable:
        return False


def set_up_first_node(session):
    """Later nodes get their replica of the roles when they join. So the replication is raised before they exist."""
    rows = session.execute("SELECT replication FROM system_schema.keyspaces WHERE keyspace_name = 'system_auth'")
    if not rows.one().replication["class"].endswith("SimpleStrategy"):
        return
    session.execute("ALTER ROLE cassandra WITH LOGIN = false AND SUPERUSER = false")
    session.execute(SUPERUSER, ("admin", secret("password")))
    replication = {"class": "NetworkTopologyStrategy", "datacenter1": int(sys.argv[1])}
    session.execute("ALTER KEYSPACE system_auth WITH replication = %s", (replication,))


def set_up():
    own = (ROLE, secret("internal"))
    if not accepts(own):
        with cluster_at(*NODE, DEFAULT) as cluster:
            cluster.connect().execute(SUPERUSER, own)
    with cluster_at(*NODE) as cluster:
        session = cluster.connect()
        set_up_first_node(session)
        if not accepts(("admin", secret("password"))):
            session.execute("ALTER ROLE admin WITH PASSWORD = %s", (secret("password"),))


while True:
    try:
        set_up()
        break
    except Exception as error:
        print(f"waiting to set up the roles: {error}", file=sys.stderr, flush=True)
        time.sleep(1)

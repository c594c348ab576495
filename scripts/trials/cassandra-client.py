"""cassandra-client.py APIS…: writes rows that two of three nodes have to confirm, until its input ends.

Each number that was confirmed becomes a line of the output. The last line counts those that were lost.
"""

import json
import os
import sys
import threading
import time

from cassandra import ConsistencyLevel, DriverException
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable
from services import endpoints_of

ended = threading.Event()
profile = ExecutionProfile(consistency_level=ConsistencyLevel.QUORUM, request_timeout=int(os.environ.get("TIMEOUT", 30)))
login = PlainTextAuthProvider("admin", os.environ["PASSWORD"]) if os.environ["PASSWORD"] else None
copies = "{'class': 'NetworkTopologyStrategy', 'replication_factor': 3}"


def connect():
    while not (found := endpoints_of("cassandra", sys.argv[1:])):
        time.sleep(1)
    # They may have different ports, and the driver begins with one. It hears of the others there.
    first = found[0]
    return Cluster(
        [first["host"]],
        port=first["port"],
        execution_profiles={EXEC_PROFILE_DEFAULT: profile},
        connect_timeout=30,
        auth_provider=login,
    ).connect()


session = None
failed = 0


def insist(statement, *values):
    """What fails is tried again, as long as a machine may take to come back."""
    global session, failed
    deadline = time.monotonic() + 300
    while True:
        try:
            session = session or connect()
            return session.execute(statement, values)
        except (DriverException, NoHostAvailable, OSError) as error:
            if time.monotonic() > deadline:
                raise
            if statement.startswith("INSERT"):
                failed += 1
                print("failed", flush=True)
            print(f"{statement}: {error!r}"[:300], file=sys.stderr, flush=True)
            if isinstance(error, NoHostAvailable) and session:
                session.cluster.shutdown()
                session = None
            time.sleep(0.5)


threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
insist(f"CREATE KEYSPACE IF NOT EXISTS trial WITH replication = {copies}")
insist("CREATE TABLE IF NOT EXISTS trial.numbers (number int PRIMARY KEY)")
confirmed = []
number = 0
while not ended.is_set():
    insist("INSERT INTO trial.numbers (number) VALUES (%s)", number)
    confirmed.append(number)
    print(number, flush=True)
    number += 1
    time.sleep(float(os.environ.get("PAUSE", 0.01)))
kept = {row.number for row in insist("SELECT number FROM trial.numbers")}
print(json.dumps({"confirmed": len(confirmed), "lost": len(set(confirmed) - kept), "doubled": 0, "failed": failed}))

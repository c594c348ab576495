"""postgres-client.py APIS…: writes numbers into a table, one after the other, until its input ends.

Each number that the database has acknowledged becomes a line of the output. The last line counts those that were lost.
"""

import json
import os
import sys
import threading
import time

import psycopg
from services import endpoints_of

ended = threading.Event()
CHECKS = "CHECKS_CONNECTION" in os.environ
SERVICE = os.environ.get("SERVICE", "postgres")
TABLE = os.environ.get("TABLE", "trial")


def connect():
    """Waits until an instance takes writes."""
    while True:
        places = endpoints_of(SERVICE, sys.argv[1:])
        try:
            return psycopg.connect(
                host=",".join(each["host"] for each in places),
                port=",".join(str(each["port"]) for each in places),
                user="postgres",
                password=os.environ["PASSWORD"],
                target_session_attrs="read-write",
                connect_timeout=5,
                # A machine that has died closes no connection.
                keepalives_idle=5,
                keepalives_interval=2,
                keepalives_count=3,
                tcp_user_timeout=1000 * int(os.environ.get("TIMEOUT", 0)),
                autocommit=True,
                # PgBouncer before 1.21 has no prepared statements in transaction mode.
                prepare_threshold=None if SERVICE == "pgbouncer" else 5,
            )
        except psycopg.Error:
            time.sleep(0.5)


def check_connection():
    """What a connection pool does before it lends a connection."""
    global database
    try:
        database.execute("")
    except psycopg.Error:
        database.close()
        database = connect()


def execute(statement, number):
    """Returns whether the number was acknowledged."""
    global database
    try:
        database.execute(statement, [number])
        return True
    except psycopg.Error as error:
        print("failed", flush=True)
        print(f"{number}: {error!r}", file=sys.stderr, flush=True)
        database.close()
        database = connect()
        return False


threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
database = connect()
database.execute(f"create table if not exists {TABLE} (number bigint)")
confirmed = []
number = 0
while not ended.is_set():
    if CHECKS:
        check_connection()
    if execute(f"insert into {TABLE} values (%s)", number):
        confirmed.append(number)
        print(number, flush=True)
    number += 1
    time.sleep(0.01)
database.close()
kept = [number for (number,) in connect().execute(f"select number from {TABLE}")]
print(
    json.dumps(
        {
            "confirmed": len(confirmed),
            "lost": len(set(confirmed) - set(kept)),
            "doubled": len(kept) - len(set(kept)),
        }
    )
)

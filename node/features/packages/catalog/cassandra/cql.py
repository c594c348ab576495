"""Reads and makes the schema of keyspaces, through the node beside this program."""

import json
import os
import re
from contextlib import contextmanager

from login import cluster_at

SYSTEM = {"system", "system_auth", "system_distributed", "system_schema", "system_traces"}


@contextmanager
def connect():
    host, port = os.environ["HOST"], int(os.environ["PORT_CQL"])
    patience = {"connect_timeout": 60, "control_connection_timeout": 60, "max_schema_agreement_wait": 60}
    with cluster_at(host, port, **patience) as cluster:
        session = cluster.connect()
        session.default_timeout = 120
        yield session


def schema_of(session, keyspace):
    """Returns the statements that make the keyspace and all that is in it, as JSON."""
    rows = session.execute(f'DESCRIBE KEYSPACE "{keyspace}"')
    return json.dumps([row.create_statement for row in rows])


def create_missing(schema):
    with connect() as session:
        for statement in json.loads(schema):
            session.execute(re.sub(r"^CREATE (CUSTOM |MATERIALIZED )?\w+", r"\g<0> IF NOT EXISTS", statement))

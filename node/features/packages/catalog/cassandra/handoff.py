"""The handoff of a node: `handoff.py restart | remove COUNT | cancel`. Each run takes the next step."""

import fcntl
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from login import cluster_at

DONE, WAITING, REFUSED = 0, 1, 3
# Cassandra sets their replication itself, whatever the size of the cluster.
OWN_KEYSPACES = {"system_distributed", "system_traces"}
LOG = Path("decommission.log")


def end(code, message):
    print(message)
    sys.exit(code)


def nodetool(command):
    ran = subprocess.run(["sh", "commands/nodetool", command], capture_output=True, text=True, check=False)
    if ran.returncode != 0:
        end(WAITING, f"nodetool {command} failed")
    return ran.stdout


def mode():
    return re.search(r"^Mode: (\w+)", nodetool("netstats"), re.MULTILINE)[1]


def await_all_nodes():
    """Returns the size of the ring."""
    ring = re.findall(r"^([UD?][NLJM]) +(\S+)", nodetool("status"), re.MULTILINE)
    for state, address in ring:
        if state != "UN":
            end(WAITING, f"node {address} is {'joining or leaving' if state[0] == 'U' else 'down'}")
    return len(ring)


def await_decommission():
    """Returns the log. A decommission holds its lock while it runs, also if the agent has ended."""
    log = LOG.open("a")
    try:
        fcntl.flock(log, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        end(WAITING, "decommissioning the node")
    return log


def require_enough_nodes(count):
    with cluster_at(os.environ["HOST"], os.environ["PORT_CQL"]) as cluster:
        keyspaces = list(cluster.connect().execute("SELECT keyspace_name, replication FROM system_schema.keyspaces"))
    for name, replication in keyspaces:
        replicas = sum(int(value) for value in replication.values() if value.isdigit())
        if replicas > count and name not in OWN_KEYSPACES:
            end(REFUSED, f"keyspace {name} has {replicas} replicas")


def restart():
    await_all_nodes()
    end(DONE, "all nodes are up")


def remove(count):
    log = await_decommission()
    now = mode()
    if now == "DECOMMISSIONED":
        end(DONE, "the node is decommissioned")
    if now != "DECOMMISSION_FAILED":
        require_enough_nodes(int(count))
        size = await_all_nodes()
        if size <= int(count):
            end(REFUSED, f"the ring has only {size} nodes")
    failure = re.findall(r"^(?:error|nodetool): (.*)", LOG.read_text(), re.MULTILINE)
    log.truncate(0)
    command = ["sh", "leave.sh", "decommission", "--force"]
    subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
    end(WAITING, f"retrying the decommission: {failure[0]}" if failure else "decommissioning the node")


def cancel():
    """A decommission cannot be aborted. After a restart, the node joins as a new one."""
    await_decommission()
    if mode() not in ("DECOMMISSIONED", "DECOMMISSION_FAILED"):
        end(DONE, "the node stays")
    os.kill(int(Path("node.pid").read_text()), signal.SIGTERM)
    end(WAITING, "restarting the node")


{"restart": restart, "remove": remove, "cancel": cancel}[sys.argv[1]](*sys.argv[2:])

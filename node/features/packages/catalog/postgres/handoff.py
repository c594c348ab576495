"""`handoff.py health` is the alert check. With any other argument, it is the handoff."""

import json
import os
import socket
import sys
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

DONE, WAITING, REFUSED = 0, 1, 3
SLOT = int(os.environ["STARLING_SLOT"])
SERVERS = 1 + int(os.environ["REPLICAS"])
VOTERS = 3


def end(code, message):
    print(message)
    sys.exit(code)


def listed(path):
    return Path(path).read_text().strip().split(",")


def members():
    """Returns what Patroni knows of each server, by name."""
    for address in listed("apis"):
        try:
            with build_opener(ProxyHandler({})).open(f"http://{address}/cluster", timeout=5) as answer:
                return {each["name"]: each for each in json.load(answer)["members"]}
        except (OSError, ValueError):
            continue
    return {}


def require_voters():
    voters = listed("voters")
    if len(voters) < VOTERS:
        end(WAITING, f"only {len(voters)} of {VOTERS} instances exist")
    for slot, address in enumerate(voters):
        host, port = address.rsplit(":", 1)
        try:
            socket.create_connection((host.strip("[]"), port), timeout=3).close()
        except OSError:
            end(WAITING, f"instance {slot} is down")


def require_servers(leaving):
    """A replica that is about to stop need not be in sync itself."""
    found = members()
    servers = [found.get(f"slot-{slot}", {}) for slot in range(SERVERS)]
    roles = [each.get("role") for each in servers]
    if "leader" not in roles:
        end(WAITING, "there is no primary")
    for slot, server in enumerate(servers):
        expected = "running" if roles[slot] == "leader" else "streaming"
        if slot != leaving and server.get("state") != expected:
            end(WAITING, f"instance {slot} is not {expected}")
    if leaving in (None, roles.index("leader")) and "sync_standby" not in roles:
        end(WAITING, "no replica is synchronous")


action = sys.argv[1]
if action == "remove":
    end(REFUSED, "the option replicas sets the number of instances")
if action != "cancel":
    require_voters()
    require_servers(SLOT if action == "restart" else None)
end(DONE, "the replicas are in sync")

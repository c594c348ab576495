"""Releases the leader lock of a dead primary. A replica runs this while the service has no endpoint.

Patroni's lock lasts at least 20 s. But a primary that cannot renew it stops within `loop_wait + 2 * retry_timeout`.
After that time this program deletes the lock, unless it was renewed. Patroni then holds its usual election.
"""

import json
import os
import time
from pathlib import Path

from patroni.dcs.raft import KVStoreTTL

LOCK, CONFIG = "/service/postgres/leader", "/service/postgres/config"
# An operator who sets a longer `ttl` wants a later failover.
DEFAULT_TTL = 20


def release_if_abandoned(store):
    lock, config = store.get(LOCK), store.get(CONFIG)
    if lock is None or config is None:
        return
    settings = json.loads(config["value"])
    if settings.get("ttl") != DEFAULT_TTL or settings.get("pause") or settings.get("failsafe_mode"):
        return
    demotion = settings.get("loop_wait", 10) + 2 * settings.get("retry_timeout", 10)
    if time.time() > lock["updated"] + demotion:
        store.delete(LOCK, prevIndex=lock["index"])


def main():
    voters = [os.environ["PATRONI_RAFT_SELF_ADDR"], *os.environ["PATRONI_RAFT_PARTNER_ADDRS"].split(",")]
    password = os.environ["PATRONI_RAFT_PASSWORD"]
    store = KVStoreTTL(None, None, None, partner_addrs=voters, password=password, retry_timeout=3)
    store.startAutoTick()
    deadline = time.monotonic() + DEFAULT_TTL
    while time.monotonic() < deadline and not Path("primary").read_text():
        if store.isReady():
            release_if_abandoned(store)
        time.sleep(0.1)
    store.destroy()


main()

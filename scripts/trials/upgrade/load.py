"""load.py ADDRESS TOKEN AGENT... is a client that must not notice an upgrade. It keeps its counts in /root/load.json.

It asks the service at ADDRESS over new connections and over one that stays open, and submits jobs to the agents in
turn. An agent that is being replaced refuses the connection or answers 503, and then the next one is asked.
"""
import http.client
import itertools
import json
import os
import sys
import threading
import time

address, token, *agents = sys.argv[1:]
seen = {"fresh": 0, "kept": 0, "submitted": 0, "elsewhere": 0, "failures": []}
kept = http.client.HTTPConnection(address, timeout=30)
turns = itertools.cycle(agents)


def get(connection):
    connection.request("GET", "/")
    answer = connection.getresponse()
    answer.read()
    assert answer.status == 200, answer.status


def ask_fresh():
    connection = http.client.HTTPConnection(address, timeout=30)
    get(connection)
    connection.close()


def ask_kept():
    try:
        get(kept)
    except Exception:
        kept.close()
        raise


def submit():
    task = {"name": "idle", "process": {"command": ["true"]}}
    job = json.dumps({"id": f"load/j{seen['submitted']}", "count": 0, "tasks": [task]})
    headers = {"content-type": "application/json", "authorization": f"Bearer {token}"}
    for agent in itertools.islice(turns, len(agents)):
        connection = http.client.HTTPConnection(agent, 4600, timeout=30)
        try:
            connection.request("POST", "/v1/jobs", job, headers)
            status = connection.getresponse().status
        except ConnectionRefusedError:
            status = 503
        connection.close()
        assert status in (200, 201, 503), status
        if status != 503:
            return
        seen["elsewhere"] += 1
    raise AssertionError("no agent has taken the job")


def repeat(name, step, pause):
    while True:
        try:
            step()
            seen[name] += 1
        except Exception as error:
            seen["failures"].append(f"{time.strftime('%X')} {name}: {error!r}")
        time.sleep(pause)


for each in [("fresh", ask_fresh, 0.05), ("kept", ask_kept, 0.05), ("submitted", submit, 1)]:
    threading.Thread(target=repeat, args=each, daemon=True).start()
while True:
    with open("/root/load.new", "w") as file:
        json.dump(seen, file)
    os.replace("/root/load.new", "/root/load.json")
    time.sleep(0.5)

"""Makes backups of all nodes, lists them, sends one as a tar archive, and restores one. snapshots.py answers for each node."""

import json
import os
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from collections import Counter
from itertools import groupby
from pathlib import Path

nodes = Path("nodes").read_text().strip().split(",")


def ask(node, name="", method="GET"):
    headers = {"Authorization": Path("jmx").read_text().strip()}
    try:
        request = urllib.request.Request(f"http://{node}/{name}", None, headers, method=method)
        return urllib.request.urlopen(request, timeout=3600)
    except OSError as error:
        sys.exit(f"the node at {node} fails ({error}): look at its logs, and try again when all nodes are up")


def holders():
    """Returns for each backup how many nodes have it, and how many made it. Nodes may have come or gone since."""
    found = Counter(label for node in nodes for label in ask(node).read().decode().split())
    parts = ((*label.split(":"), count) for label, count in found.items())
    return {name: (count, int(made) or len(nodes)) for name, made, count in parts}


def show():
    for name, (count, made) in sorted(holders().items()):
        print(f"{name}  on {count} of {made} nodes")


def files_in(stream):
    """An archive that was cut between two files looks whole, so each has a last entry that says that it is."""
    with tarfile.open(fileobj=stream, mode="r|") as archive:
        for entry in archive:
            if entry.name == "end":
                return
            yield entry, archive.extractfile(entry)
    sys.exit("the backup breaks off before its end: try again, or take another one")


def files_of(name):
    count, made = holders().get(name, (0, 0))
    if count == 0:
        sys.exit(f"there is no backup {name}: the command `backups` lists them")
    if count < made:
        print(f"only {count} of {made} nodes have {name}; rows that none of them had are missing", file=sys.stderr)
    for node in nodes:
        yield from files_in(ask(node, name))


def archive_of(name):
    for entry, content in files_of(name):
        yield entry.tobuf()
        while part := content.read(1 << 20):
            yield part
        yield bytes(-entry.size % tarfile.BLOCKSIZE)
    yield tarfile.TarInfo("end").tobuf() + bytes(2 * tarfile.BLOCKSIZE)


def export(name):
    sys.stdout.buffer.writelines(archive_of(name))


def make():
    name = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    for node in nodes:
        ask(node, f"{name}:{len(nodes)}", "POST").close()
    if name not in holders():
        return print("there are no tables yet")
    print(f"the backup {name} is on {len(nodes)} nodes", flush=True)
    if os.environ["BACKUP_TO"]:
        upload(name)


def webhdfs(method, file, operation):
    directory, _, query = os.environ["BACKUP_TO"].partition("?")
    request = urllib.request.Request(f"{directory.rstrip('/')}/{file}?op={operation}&{query}", method=method)
    return json.load(urllib.request.urlopen(request, timeout=600))


def upload(name):
    """The archive has its name only once it is whole. The next run overwrites what a failed one has left."""
    place = webhdfs("PUT", "incomplete", "CREATE&overwrite=true&noredirect=true")["Location"]
    urllib.request.urlopen(urllib.request.Request(place, archive_of(name), method="PUT"), timeout=600).close()
    directory = os.environ["BACKUP_TO"].partition("?")[0].partition("/webhdfs/v1")[2].rstrip("/")
    if not webhdfs("PUT", "incomplete", f"RENAME&destination={directory}/{name}.tar")["boolean"]:
        sys.exit(f"HDFS refuses the name {directory}/{name}.tar: give each Cassandra a directory of its own")
    print(f"it is in HDFS as {directory}/{name}.tar")


def scratch_root():
    """Isolated tasks see only the volume that they share, and not each other's directories."""
    return "." if os.path.exists("../../node/work/start.sh") else os.environ["VOLUME_DATA"]


def load(directory):
    if subprocess.run(["sh", "storage.sh", "load", directory.resolve()], stdin=subprocess.DEVNULL).returncode:
        sys.exit("a table could not be loaded: restore it again when all nodes are up")


def restore(backup, *wanted):
    import cql

    stream = sys.stdin.buffer if backup == "-" else open(backup, "rb") if "/" in backup else None
    files = files_in(stream) if stream else files_of(backup)
    found = set()
    # The disk needs room for only one table of one node at a time.
    for (slot, keyspace, table), group in groupby(files, lambda file: Path(file[0].name).parts[:-1]):
        names = {keyspace, f"{keyspace}.{table}"}
        if ".." in (keyspace, table) or (wanted and names.isdisjoint(wanted)):
            continue
        with tempfile.TemporaryDirectory(dir=scratch_root()) as scratch:
            directory = Path(scratch, keyspace, table)
            directory.mkdir(parents=True)
            for entry, content in group:
                with open(directory / Path(entry.name).name, "wb") as copy:
                    shutil.copyfileobj(content, copy)
            if keyspace not in found:
                cql.create_missing((directory / "keyspace.json").read_text())
            if any(directory.glob("*-Data.db")):
                load(directory)
        found |= names
        print(f"{keyspace}.{table} has the rows of node {slot} again", flush=True)
    if missing := set(wanted) - found:
        sys.exit(f"the backup has no {', '.join(missing)}: write KEYSPACE or KEYSPACE.TABLE, or nothing for all")


action, *words = sys.argv[1:]
if action in ("export", "restore") and not words:
    sys.exit("name a backup: the command `backups` lists them")
{"make": make, "list": show, "export": export, "restore": restore}[action](*words)

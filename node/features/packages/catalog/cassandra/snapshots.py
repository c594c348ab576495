"""Runs beside each node, and lets backup.py reach its snapshots. Whoever asks has to know the password of JMX.

GET / lists the backups as NAME:NODES, with the number of nodes that made them. POST /NAME:NODES makes one, and GET /NAME
sends it as a tar archive of SLOT/KEYSPACE/TABLE/FILE.
"""

import hmac
import os
import re
import subprocess
import tarfile
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

data = Path(os.environ["VOLUME_DATA"], "data")


def make(name, nodes):
    import cql

    with cql.connect() as session:
        names = [row.keyspace_name for row in session.execute("SELECT keyspace_name FROM system_schema.keyspaces")]
        schemas = {each: cql.schema_of(session, each) for each in names if each not in cql.SYSTEM}
    if not schemas:
        return
    subprocess.run(["sh", "storage.sh", "snapshot", name, f"{os.environ['DAYS']}d", *schemas], check=True)
    # A snapshot does not know how its keyspace was made. This file goes with it when it expires.
    for keyspace, schema in schemas.items():
        for directory in data.glob(f"{keyspace}/*/snapshots/{name}"):
            (directory / "nodes").write_text(nodes)
            (directory / "keyspace.json").write_text(schema)


def snapshots(name):
    return sorted(each.parent for each in data.glob(f"*/*/snapshots/{name}/keyspace.json"))


def label(snapshot):
    """A backup of an older version of the package does not say how many nodes made it."""
    nodes = snapshot / "nodes"
    return f"{snapshot.name}:{nodes.read_text() if nodes.exists() else 0}"


def send(name, output):
    with tarfile.open(fileobj=output, mode="w|", dereference=True) as archive:
        for directory in snapshots(name):
            keyspace, table = directory.relative_to(data).parts[:2]
            place = f"{os.environ['STARLING_SLOT']}/{keyspace}/{table.rsplit('-', 1)[0]}"
            for file in filter(Path.is_file, directory.iterdir()):
                archive.add(file, f"{place}/{file.name}")
        archive.addfile(tarfile.TarInfo("end"))


class Handler(BaseHTTPRequestHandler):
    timeout = 3600

    def answer(self):
        name, _, nodes = self.path[1:].partition(":")
        if not hmac.compare_digest(self.headers.get("Authorization", "").encode(), Path("jmx").read_bytes().strip()):
            return self.send_error(403)
        if not re.fullmatch(r"[0-9TZ]*", name):
            return self.send_error(404)
        if self.command == "POST":
            make(name, nodes)
        self.send_response(200)
        self.end_headers()
        if self.command == "GET" and name:
            send(name, self.wfile)
        else:
            self.wfile.write("\n".join(set(map(label, snapshots("*")))).encode())

    do_GET = do_POST = answer


ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT_BACKUP"])), Handler).serve_forever()

"""web-client.py API: asks the service `web` at its address, until its input ends.

Each answer becomes a line of the output. A request may die with its machine, so it is repeated once before it is lost.
"""

import json
import os
import select
import sys
import time
import urllib.request

address = json.load(urllib.request.urlopen(f"{sys.argv[1]}/v1/services/web"))["address"]
direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
account = {"confirmed": 0, "repeated": 0, "lost": 0, "longestSeconds": 0}
while not select.select([sys.stdin], [], [], float(os.environ["PAUSE"]))[0]:
    begun = time.monotonic()
    for failure in ("repeated", "lost"):
        try:
            direct.open(f"http://{address}/", timeout=7).read()
        except OSError as error:
            account[failure] += 1
            print(f"web: {error!r}", file=sys.stderr, flush=True)
        else:
            account["confirmed"] += 1
            print(account["confirmed"], flush=True)
            break
    account["longestSeconds"] = max(account["longestSeconds"], round(time.monotonic() - begun, 1))
print(json.dumps(account))

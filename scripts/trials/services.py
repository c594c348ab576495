"""Where a service is now, for clients that run outside of the cluster."""

import json
import os
import urllib.request


def endpoints_of(service, apis):
    """Asks any agent that answers. The instances may be elsewhere since the last time."""
    token = os.environ.get("STARLING_TOKEN")
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    for api in apis:
        request = urllib.request.Request(f"{api}/v1/services/{service}", headers=headers)
        try:
            with urllib.request.urlopen(request, timeout=2) as answer:
                found = [each for each in json.load(answer)["endpoints"] if each["healthy"]]
        except OSError:
            continue
        if found:
            return found
    return []

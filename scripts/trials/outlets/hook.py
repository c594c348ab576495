"""Takes webhooks, verifies them with the library of Standard Webhooks, and prints each as a line of JSON."""
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from standardwebhooks import Webhook


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        event = Webhook(sys.argv[2]).verify(body, dict(self.headers))
        sys.stdout.write(json.dumps({"id": self.headers["webhook-id"], **event}) + "\n")
        sys.stdout.flush()
        self.send_response(204)
        self.end_headers()


ThreadingHTTPServer(("", int(sys.argv[1])), Handler).serve_forever()

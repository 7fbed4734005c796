"""Receives webhooks with the official library: see ../README.md."""

import os
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from standardwebhooks import Webhook, WebhookVerificationError

# The secret printed by `postrider endpoints create`.
webhook = Webhook(os.environ["POSTRIDER_WEBHOOK_SECRET"])


class Receiver(BaseHTTPRequestHandler):
    # Keep connections alive between webhooks.
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        # The signature covers the raw bytes, so verify before parsing.
        body = self.rfile.read(int(self.headers["content-length"]))
        try:
            event = webhook.verify(body, dict(self.headers))
        except WebhookVerificationError as error:
            return self.answer(401, f"refused: {error}")
        # A webhook may arrive again with the same id. Deduplicate and store it here, before
        # responding.
        self.answer(204, f"{self.headers['webhook-id']} {event['type']}")

    def answer(self, status, line):
        print(line, flush=True)
        self.send_response(status)
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Receiver)
print(f"listening on http://127.0.0.1:{server.server_port}/", flush=True)
server.serve_forever()

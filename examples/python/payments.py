"""A stub payment service that pays once per idempotency key. See ../README.md."""

import sys
from collections import Counter
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

# Requests per key. A real service would store the keys and responses in a database.
asked = Counter()


class Payments(BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["content-length"]))
        key = self.headers["idempotency-key"]
        asked[key] += 1
        times = asked[key]
        print(f"{key}: paid" if times == 1 else f"{key}: asked {times} times, paid once", flush=True)
        self.send_response(200)
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Payments)
print(f"listening on http://127.0.0.1:{server.server_port}/payments", flush=True)
server.serve_forever()

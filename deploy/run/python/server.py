"""An ordinary service on Redis. It knows nothing of distkv. Usage: server.py HOST PORT"""

import os
import signal
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from redis import Redis

redis = Redis.from_url(os.environ["REDIS_URL"])
count_visit = redis.register_script("redis.call('SET', KEYS[2], ARGV[1]) return redis.call('INCR', KEYS[1])")


class Handler(BaseHTTPRequestHandler):
    timeout = 10

    def do_GET(self) -> None:
        if self.path != "/readyz":
            return self.send_error(404)
        self.reply(redis.ping())

    def do_POST(self) -> None:
        if self.path != "/visits":
            return self.send_error(404)
        self.reply(count_visit(keys=["visits", "last-visitor"], args=[self.client_address[0]]))

    def reply(self, value: object) -> None:
        self.send_response(200)
        self.end_headers()
        self.wfile.write(str(value).encode())


with ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler) as server:
    # The server then waits for running requests when it closes.
    server.daemon_threads = False
    signal.signal(signal.SIGTERM, lambda *_: Thread(target=server.shutdown).start())
    server.serve_forever()

"""The service of deploy/run/python, written for gunicorn."""

import os

from redis import Redis

redis = Redis.from_url(os.environ["REDIS_URL"])


def application(request, start_response):
    value = redis.incr("visits") if request["PATH_INFO"] == "/visits" else redis.ping()
    start_response("200 OK", [])
    return [str(value).encode()]

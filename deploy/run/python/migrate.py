#!/usr/bin/env python3
"""Stands for a migration: a command that uses Redis, and then ends."""

import os

from redis import Redis

print("migration", Redis.from_url(os.environ["REDIS_URL"]).incr("migrations"))

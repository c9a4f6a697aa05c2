#!/usr/bin/env node
// Stands for a migration: a command that uses Redis, and then ends.
import { Redis } from "ioredis"

const redis = new Redis(process.env.REDIS_URL)
process.stdout.write(`migration ${await redis.incr("migrations")}\n`)
await redis.quit()

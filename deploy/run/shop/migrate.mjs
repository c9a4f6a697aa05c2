#!/usr/bin/env node
// Stands for a migration: a command that uses Redis, and then ends.
import { Redis } from "ioredis"

const redis = new Redis(process.env.REDIS_URL)
console.log("migration", await redis.incr("migrations"))
await redis.quit()

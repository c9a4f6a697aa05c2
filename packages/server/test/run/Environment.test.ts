import { expect, it } from "vitest"
import { listOtherServers } from "../../src/cli/run/Environment.ts"

it.each([
  ["CELERY_BROKER_URL", "redis://redis:6379/0", 1],
  ["CACHE", "rediss://127.0.0.1", 1],
  ["BROKER", "sentinel://a:26379;sentinel://b:26379", 1],
  ["BROKER", "redis+socket:///run/redis.sock", 1],
  ["REDIS_URL", "redis:6379", 1],
  ["QUEUE_REDIS_HOST", "redis", 1],
  ["CELERY_BROKER_URL", "redis://localhost/1", 0],
  ["CELERY_BROKER_URL", "amqp://rabbit", 0],
  ["REDIS_HOST", "localhost", 0],
  ["REDIS_HOST", "127.0.0.1:6379", 0],
  ["REDIS_URL", "", 0]
])("%s=%s gets %i warnings of another Redis", (name, value, count) => {
  expect(listOtherServers({ [name]: value }, ".env", new URL("redis://127.0.0.1:6379"))).toHaveLength(count)
})

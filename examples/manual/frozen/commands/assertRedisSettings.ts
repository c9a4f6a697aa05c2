import { assert } from "@effect/vitest"
import { askRedis } from "./askRedis.ts"

export const password = "sesame-of-the-script"

/** Checks that the server at `url` speaks plain text, needs `password`, has 16 MiB, and reports expired keys. */
export const assertRedisSettings = async (url: string): Promise<void> => {
  const settings = ["CONFIG GET maxmemory", "CONFIG GET notify-keyspace-events"]
  const [refusal, ...replies] = await askRedis(url, ["GET a", `AUTH ${password}`, ...settings])
  assert.match(refusal!, /^-NOAUTH/)
  assert.includeMembers(replies, ["+OK", String(2 ** 24), "xE"])
}

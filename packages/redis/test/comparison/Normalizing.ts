/** Removes from a simplified reply what Redis leaves to chance, time, or its layout of memory. */
import { mergeInto, registerCount } from "../../src/keyspace/HyperLogLog.ts"
import type { Request } from "../../src/protocol/Bytes.ts"

/** These run the command in their arguments. */
export const callingScripts: ReadonlyArray<string> = [
  "return redis.call(unpack(ARGV))",
  "return redis.pcall(unpack(ARGV))",
  "redis.setresp(3) return redis.call(unpack(ARGV))"
]

const mapItems = (reply: unknown, change: (items: Array<unknown>) => unknown): unknown => {
  if (Array.isArray(reply)) return change(reply)
  if (typeof reply !== "object" || reply === null) return reply
  return Object.entries(reply).map(([kind, items]) => [kind, mapItems(items, change)])
}

const sort = (items: Array<unknown>): unknown => items.map((item) => JSON.stringify(item)).sort()

const toPairs = (items: Array<unknown>): Array<Array<unknown>> =>
  items.flatMap((item, i) => i % 2 === 0 ? [[item, items[i + 1]]] : [])

/** The order of a script's table depends on its fields, such as `lag`. */
const sortMaps = (reply: unknown): unknown => {
  if (Array.isArray(reply)) return reply.map(sortMaps)
  if (typeof reply !== "object" || reply === null || !("map" in reply)) return reply
  const fields = toPairs(sortMaps(reply.map) as Array<unknown>)
  return { map: fields.toSorted(([a], [b]) => String(a).localeCompare(String(b))).flat() }
}

const shapeOf = (reply: unknown): unknown => {
  if (Array.isArray(reply)) return reply.map(shapeOf)
  return reply === null || (typeof reply === "string" && /^-[A-Z]/.test(reply)) ? reply : typeof reply
}

/** Replaces the times of pending entries and consumers by whether they are days ago. */
const roundTimes = (reply: unknown, isIdle: boolean = false): unknown => {
  if (typeof reply === "number" && reply > 1e12) return roundTimes(Date.now() - reply, true)
  if (typeof reply === "number") return isIdle ? reply > 1e8 ? "days" : "lately" : reply
  if (typeof reply !== "object" || reply === null) return reply
  if (!Array.isArray(reply)) return Object.entries(reply).map(([kind, items]) => [kind, roundTimes(items)])
  const isPending = reply.length === 4 && typeof reply[0] === "string" && typeof reply[3] === "number"
  // The lag of Redis 7.0 includes entries that are gone. So lags are compared in a test of their own. The name goes
  // too, because a script's table drops a field whose value is null.
  const items = reply.filter((item, i) => item !== "lag" && reply[i - 1] !== "lag")
  return items.map((item, i) => roundTimes(item, items[i - 1] === "idle" || (isPending && i === 2)))
}

export const normalize = (request: Request, reply: unknown): unknown => {
  const name = request[0]!
  if (name === "EVAL" && callingScripts.includes(request[1]!)) {
    return normalize(request.slice(3), request[3] === "XINFO" ? sortMaps(reply) : reply)
  }
  if (name.includes("RAND")) return shapeOf(reply)
  // Deadlines are hours, years or decades away, and absolute ones are compared exactly.
  if (name.endsWith("TTL") && typeof reply === "number" && reply > 0) return reply < 1e6 ? "short" : "long"
  if (
    /^(KEYS|HKEYS|HVALS|SMEMBERS|SUNION|SINTER|SDIFF|SPOP)$/.test(name) || request[1]?.endsWith("CHANNELS") === true
  ) {
    return mapItems(reply, sort)
  }
  if (name.endsWith("SCAN")) {
    return mapItems(
      reply,
      ([cursor, page]) => [cursor, mapItems(page, (all) => sort(name[0] === "S" ? all : toPairs(all)))]
    )
  }
  if (name === "XPENDING" || (name === "XINFO" && request[1] !== "STREAM")) return roundTimes(reply)
  if (name === "GET" && typeof reply === "string" && reply.startsWith("HYLL")) {
    const registers = new Uint8Array(registerCount)
    mergeInto(registers, reply)
    return [reply.slice(0, 8), registers.join("")]
  }
  if (name !== "HGETALL" && name !== "XINFO") return reply
  return mapItems(reply, (items) => {
    const fields = toPairs(items).filter(([field]) => !String(field).startsWith("radix"))
    return sort(fields.map(([field, value]) => [field, field === "groups" ? roundTimes(value) : value]))
  })
}

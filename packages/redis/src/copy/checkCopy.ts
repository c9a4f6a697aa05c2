/** What is checked before a copy writes anything. */
import { Usage } from "../keyspace/Memory.ts"
import type { Entry } from "../keyspace/Values.ts"
import type { Bytes } from "../protocol/Bytes.ts"
import { MiB } from "../protocol/Limits.ts"
import {
  type Advance,
  clockToleranceMs,
  type Copy,
  type DatabasePair,
  type Sides,
  unlessGone,
  visitKeys
} from "./Copy.ts"
import { CopyError, Findings, nameKey } from "./CopyError.ts"
import { noDeadline, type Server } from "./Server.ts"
import { isSupported, requireType } from "./Values.ts"
import type { Amount } from "./ValueType.ts"

const hasAllSlots = async (server: Server): Promise<boolean> =>
  /myself.* connected 0-16383$/m.test(await server.call<Bytes>("CLUSTER", "NODES"))

/** Refuses a server that answers, but has only some of the keys. */
export const checkServer = async (server: Server): Promise<void> => {
  const { host, info } = server
  if ((info.get("redis_mode") ?? info.get("server_mode")) === "sentinel") {
    throw new CopyError(`${host} is a Sentinel, which has no keys: give the URL of its primary`)
  }
  if (info.get("loading") === "1") throw new CopyError(`${host} is still loading its keys: wait until it has done so`)
  if (info.get("master_link_status") === "down") {
    throw new CopyError(`${host} is a replica that has lost its primary, and may lack keys: give the primary's URL`)
  }
  if (info.get("cluster_enabled") === "1" && !await hasAllSlots(server)) {
    throw new CopyError(
      `${host} is in cluster mode, and serves only a part of the keys: use a single Redis instead, ` +
        "or first move all slots to this node, for example with redis-cli --cluster reshard"
    )
  }
}

/** Also keeps a database from being copied onto itself. */
export const checkEmptyTarget = async ({ databases, to }: Copy): Promise<void> => {
  for (const { target } of databases) {
    if (await to.countKeys(target) === 0) continue
    throw new CopyError(`database ${target} of ${to.host} has keys: empty it with FLUSHDB, or choose another one`)
  }
}

/** The least difference that fits three readings, however long each of them took. */
const measureClockDifference = async ({ from, to }: Sides): Promise<number> => {
  const [before, other, after] = [await from.readTime(), await to.readTime(), await from.readTime()]
  return Math.max(before - other, other - after, 0)
}

/** The least memory that a key takes on the target. */
const sizeOn = (to: Server, key: Bytes, type: string, { contentBytes, groupBytes = 0, items }: Amount): number => {
  // Redis stores numbers in fewer bytes than their digits.
  if (!to.isDistkv) return 32 + key.length + contentBytes / 2
  // distkv's own count reads only these sizes of a value.
  const value = { type, length: contentBytes, size: items, contentBytes, groupBytes, fieldCount: 0, sharedBytes: 0 }
  const usage = new Usage()
  usage.count({ key, type, value } as unknown as Entry, 1)
  return usage.bytes
}

const inMiB = (bytes: number): string => `${(bytes / MiB).toFixed(1)} MiB`

const checkRoom = async (to: Server, bytes: number): Promise<void> => {
  const info = await to.readInfo("memory")
  const [limit, used] = [Number(info.get("maxmemory") ?? 0), Number(info.get("used_memory") ?? 0)]
  if (limit === 0 || used + bytes <= limit) return
  throw new CopyError(
    `the keys need at least ${inMiB(bytes)}, but ${to.host} has ${inMiB(Math.max(limit - used, 0))} free: ` +
      `raise its ${to.isDistkv ? "redis.maxMemory (--redis-max-memory)" : "maxmemory"}, or delete keys of the source`
  )
}

/**
 * Reads all source keys, and throws unless the target can take them. With `skip`, what distkv does not support is
 * reported to it and left out.
 */
export const checkKeys = async (
  copy: Copy,
  skip: ((what: string) => void) | undefined,
  advance: Advance
): Promise<void> => {
  const { from, to } = copy
  const obstacles = new Findings()
  const report = skip ?? ((what: string): void => obstacles.add(what))
  const clockDifferenceMs = await measureClockDifference(copy)
  const limits = await to.readLimits()
  let [bytes, hasTimes] = [0, false]
  const functions = Number(from.info.get("number_of_functions") ?? 0)
  if (functions > 0) report(`the loaded functions (${functions}): distkv has none; FUNCTION LIST shows them`)
  const measure = async (key: Bytes, database: DatabasePair): Promise<void> => {
    const { deadline, type } = await from.readHead(key)
    if (type === "none") return
    const amount = isSupported(type)
      ? await requireType(type).measure(from, key, limits)
      : { items: 0, contentBytes: 0, obstacle: `it has the type ${type}` }
    if (amount.obstacle === undefined) {
      bytes += sizeOn(to, key, type, amount)
      hasTimes ||= deadline !== noDeadline || (amount.groupBytes ?? 0) > 0
    } else {
      database.skipped.add(key)
      report(`${nameKey(key, database.source)}: ${amount.obstacle}`)
    }
  }
  await visitKeys(
    copy,
    from,
    (key, database) => measure(key, database).catch((error) => unlessGone(error, key, from)),
    advance
  )
  if (obstacles.count > 0) {
    throw new CopyError(
      `nothing was copied, because the source has what distkv does not support:${obstacles.format()}\n` +
        "Change or delete these, or leave them out with --skip-unsupported"
    )
  }
  if (hasTimes && clockDifferenceMs > clockToleranceMs) {
    throw new CopyError(
      `the clocks of ${from.host} and ${to.host} differ by ${Math.round(clockDifferenceMs / 1000)} s, ` +
        "so keys would expire at the wrong time: set both clocks right"
    )
  }
  await checkRoom(to, bytes)
}

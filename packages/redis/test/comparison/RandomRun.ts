import { strictEqual } from "node:assert"
import { isSubscribed as hasSubscriptions } from "../../src/forwarding/Messages.ts"
import type { Request } from "../../src/protocol/Bytes.ts"
import { createRandom, readSlices, restore } from "../engine/TestEngine.ts"
import { Comparison, type Peer } from "./Comparison.ts"
import { callingScripts } from "./Normalizing.ts"
import {
  clientTemplates,
  dataTemplates,
  hyperLogLogs,
  keys,
  RandomRequests,
  rareTemplates,
  sizeTemplates
} from "./RandomRequests.ts"
import type { Connection, RedisServer } from "./RedisServer.ts"

const stepsPerRound = 400

const readers: Record<string, ReadonlyArray<string>> = {
  "+string": ["GET ^"],
  "+hash": ["HGETALL ^"],
  "+list": ["LRANGE ^ 0 -1"],
  "+set": ["SMEMBERS ^"],
  "+zset": ["ZRANGE ^ 0 -1 WITHSCORES"],
  "+stream": ["XINFO STREAM ^ FULL COUNT 0"]
}

const compareKeys = async (comparison: Comparison, peer: Peer): Promise<void> => {
  for (const database of ["1", "0"]) {
    await comparison.send(peer, ["SELECT", database])
    await comparison.send(peer, ["KEYS", "*"])
    for (const key of [...keys, ...hyperLogLogs]) {
      const reader = readers[String(comparison.ours.call(["TYPE", key], peer.id))] ?? []
      for (const line of ["PEXPIRETIME ^", ...reader]) await comparison.send(peer, line.replace("^", key).split(" "))
    }
  }
}

/** Redis 7.0 leaves a client blocked if its key gets the right type by being overwritten. The engine serves it. */
const mayOverwrite = ({ ours, peers }: Comparison, id: number, keys: ReadonlyArray<string>): boolean => {
  const first = peers[0]!.id
  const [own, seen] = [id, first].map((one) => ours.engine.stateOf(one).database ?? 0)
  return keys.some((key) => own !== seen || ours.call(["TYPE", key], first) !== "+none")
}

/** Redis serves swapped keys in a random order, and wakes `XREAD` with no entries if the new ones are already gone. */
const unblockIfUnpredictable = async (comparison: Comparison, words: ReadonlyArray<string>): Promise<void> => {
  const mayLackEntries = words.some((word) => /^(MAXLEN|MINID|XDEL|RENAME|COPY|MOVE|SETID)/.test(word))
  for (const [{ id }, blocked] of comparison.blocked) {
    // `XGROUP DESTROY` wakes all readers of its stream, also those whose entries were gone before they asked.
    const isWoken = blocked[0] === "XREAD" &&
      words.some((word, i) => word === "DESTROY" && blocked.includes(words[i + 1]!))
    const isEmptyRead = isWoken || (blocked[0]!.startsWith("XREAD") && mayLackEntries)
    const stored = words.some((word) => word.endsWith("STORE")) ? blocked.filter((key) => words.includes(key)) : []
    if (words.includes("SWAPDB") || isEmptyRead || mayOverwrite(comparison, id, stored)) {
      await comparison.send(comparison.peers[0]!, ["CLIENT", "UNBLOCK", String(id)])
    }
  }
}

const step = async (comparison: Comparison, random: RandomRequests, sizeShare: number): Promise<void> => {
  const [first, peer] = [comparison.peers[0]!, random.pick(comparison.peers.slice(0, -1))]
  const state = comparison.ours.engine.stateOf(peer.id)
  const [{ protocol, transaction }, isSubscribed] = [state, hasSubscriptions(state)]
  let requests: Array<Request>
  if (comparison.blocked.has(peer)) {
    if (random.chance(0.05)) await comparison.send(first, ["CLIENT", "UNBLOCK", String(peer.id)])
    return
  } else if (isSubscribed && random.chance(0.1)) requests = [["RESET"], ["HELLO", String(protocol)]]
  else if (transaction !== undefined && random.chance(0.2)) requests = [["EXEC"]]
  else if (peer !== first && random.chance(0.2)) requests = random.draw(clientTemplates)
  else if (sizeShare > 0 && random.chance(sizeShare)) requests = random.draw(sizeTemplates)
  else {
    const prefix = random.chance(0.15) ? ["EVAL", random.pick(callingScripts), "0"] : []
    requests = random.draw(random.chance(0.01) ? rareTemplates : dataTemplates).map((one) => [...prefix, ...one])
  }
  const mayBeWatched = transaction !== undefined ||
    comparison.peers.some(({ id }) => comparison.ours.engine.stateOf(id).watching)
  for (const request of requests) {
    // Redis 7.0 writes a client's message to itself into the middle of a transaction's reply.
    if (isSubscribed && request.some((word) => word.endsWith("PUBLISH"))) continue
    // There, `PFCOUNT` and an `LTRIM` that changes nothing abort a `WATCH`, and `XSETID` does not.
    if (mayBeWatched && ["LTRIM", "PFCOUNT", "XSETID"].some((name) => request.includes(name))) continue
    await unblockIfUnpredictable(comparison, (request[0] === "EXEC" ? peer.queued : [request]).flat())
    await comparison.send(peer, request)
  }
}

const reset = async (comparison: Comparison, peer: Peer): Promise<void> => {
  const { protocol } = comparison.ours.engine.stateOf(peer.id)
  await comparison.send(comparison.peers[0]!, ["CLIENT", "UNBLOCK", String(peer.id)])
  for (const request of [["RESET"], ["HELLO", String(protocol)]]) await comparison.send(peer, request)
}

/** The last client only hears the keyspace notifications. */
const listen = async (comparison: Comparison): Promise<void> => {
  await comparison.send(comparison.peers.at(-1)!, ["PSUBSCRIBE", "__key*"])
}

const switchEventsOn = ["CONFIG", "SET", "notify-keyspace-events", "KEA"]

/**
 * Four clients send random requests, two in each protocol. Each round writes an image. The next round runs on
 * an engine that was restored from that image and the effects after it, and must equal one that applied all effects.
 * In the later rounds, values cross the sizes at which they change their form.
 */
export const playRandomRun = async (server: RedisServer, seed: number, rounds: number): Promise<void> => {
  const [comparison, random, follower] = [new Comparison(), new RandomRequests(createRandom(seed)), restore()]
  for (const protocol of "22332") await comparison.send(await comparison.connect(server), ["HELLO", protocol])
  await comparison.send(comparison.peers[0]!, switchEventsOn)
  await listen(comparison)
  follower.engine.apply(comparison.ours.engine.takeEffects()!)
  for (let round = 0; round < rounds; round++) {
    const { engine } = comparison.ours
    const image = engine.startImage()
    const slices: Array<Uint8Array | undefined> = []
    const log: Array<Uint8Array> = []
    for (let i = 1; i <= stepsPerRound; i++) {
      await step(comparison, random, round < rounds / 2 ? 0 : 0.3)
      if (random.chance(0.1)) slices.push(image.next(1))
      if (random.chance(0.2) || i === stepsPerRound) log.push(engine.takeEffects() ?? new Uint8Array())
    }
    const next = restore(...slices, ...readSlices(image, 100), ...log)
    follower.engine.apply(Buffer.concat(log))
    for (const replica of [next, follower]) strictEqual(replica.describe(), comparison.ours.describe())
    // A change of owner aborts a `WATCH`, which Redis would not do.
    for (const peer of comparison.peers.filter(({ id }) => engine.stateOf(id).watching)) await reset(comparison, peer)
    comparison.moveTo(next)
    await compareKeys(comparison, comparison.peers[0]!)
  }
}

/** The same clients use real nodes too. After each event, they connect anew and must find the keys that Redis has. */
export const playOnNodes = async (
  server: RedisServer,
  seed: number,
  connect: (client: number) => Promise<Connection>,
  events: ReadonlyArray<() => Promise<unknown>>
): Promise<void> => {
  const [comparison, random, protocols] = [new Comparison(), new RandomRequests(createRandom(seed)), "22332"]
  for (const _ of protocols) await comparison.connect(server)
  for (const event of events) {
    await event()
    for (const [i, peer] of comparison.peers.entries()) {
      const connection = await connect(i)
      peer.node = { id: Number(await connection.call(["CLIENT", "ID"])), connection }
      await comparison.send(peer, ["HELLO", protocols[i]!])
    }
    if (event === events[0]) await comparison.send(comparison.peers[0]!, switchEventsOn)
    await listen(comparison)
    for (const peer of comparison.peers.slice(1, 3)) await compareKeys(comparison, peer)
    for (let i = 0; i < 2 * stepsPerRound; i++) await step(comparison, random, 0.1)
    for (const peer of comparison.peers) await reset(comparison, peer)
  }
}

/** The option `redis` of `program`. This module loads nothing of Redis. */
import type { ServiceProcess } from "@distkv/simulator/internal/explore"
import { Predicate } from "effect"
import type { Socket } from "node:net"
import { runOutside } from "../Current.ts"
import type * as RedisServer from "./RedisServer.ts"

export const redisPort = 6379
export const redisUrl: string = `redis://127.0.0.1:${redisPort}`

/** Connects a program's socket to the Redis protocol of its node. */
export type ConnectToRedis = (socket: Socket) => void

let server: typeof RedisServer | undefined

const keep = (loaded: typeof RedisServer) => (): void => void (server = loaded)
const fail = (error: unknown) => (): never => {
  throw error
}

/** The run that first needs the engine loads it, and is played again. It never gets a result. */
export const startRedis = (owner: ServiceProcess): Promise<ConnectToRedis> => {
  if (server !== undefined) return server.serveRedis(owner)
  const { journal, loop } = owner.parts
  journal.discard()
  // Without an owner, an error of the import ends the exploration.
  runOutside(() => loop.waitFor(import("./RedisServer.ts").then(keep, fail)))
  return new Promise(() => {})
}

/** The errors of ioredis and node-redis for a lost connection or a timeout. Most have no name of their own. */
const outageClasses = /^(MaxRetriesPerRequest|SocketClosedUnexpectedly|ClientOffline|(Connection|Socket)?Timeout)Error$/
const outageMessages = /^(Connection is closed|Command timed out|Stream isn't writeable)/

/** True for an error that a fault can cause in a correct user of Redis. */
export const isRedisOutage = (error: unknown): error is Error =>
  Predicate.hasProperty(error, "message") &&
  (outageClasses.test(error.constructor?.name ?? "") || outageMessages.test(String(error.message)))

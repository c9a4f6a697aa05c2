/** A client of a replica without a socket. */
import type { ClientSocket, RedisReplica } from "@distkv/redis/internal/testing"
import { Effect } from "effect"
import { redisPort } from "./RedisOption.ts"

export type Connection = NonNullable<ReturnType<RedisReplica["accept"]>>

/** Any password is right, since a program may have the one of its production. */
const logIn: ClientSocket["logIn"] = () => Effect.succeed({ isAnonymous: true, isValid: () => true, admit: () => true })

/**
 * `receive` gets the replica's output, and then null once. `later` must run its task after the current one. The result
 * is null if the replica has too many clients.
 */
export const acceptClient = (
  replica: RedisReplica,
  later: (task: () => void) => void,
  receive: (chunk: Buffer | null) => void
): Connection | null => {
  let isOpen = true
  const close = (): void => {
    if (!isOpen) return
    isOpen = false
    receive(null)
    later(() => connection?.destroy())
  }
  const write: ClientSocket["write"] = (text, written) => {
    if (isOpen) receive(typeof text === "string" ? Buffer.from(text, "latin1") : Buffer.from(text))
    if (typeof text !== "string") later(written)
    return typeof text === "string"
  }
  const addresses = { address: "127.0.0.1:49151", localAddress: `127.0.0.1:${redisPort}` }
  const connection = replica.accept({ addresses, logIn, write, setPaused: () => {}, end: close, destroy: close })
  if (connection === null) {
    receive(Buffer.from("-ERR max number of clients reached\r\n"))
    close()
  }
  return connection
}

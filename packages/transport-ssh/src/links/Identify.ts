/** Asks the node at an address for its identity. Its hello contains that, so no request is sent. */
import {
  type Address,
  type HostPort,
  MembershipRejected,
  NoLeader,
  type PeerIdentity,
  type PublicKey
} from "@distkv/core"
import { Effect } from "effect"
import { type AuthorizedKey, findKey, fingerprintOf, parseAuthorizedKeys } from "../keys/AuthorizedKeys.ts"
import type { Introduction } from "../secrets/Introduction.ts"
import type { ConnectionEvents, PeerConnection } from "../wire/PeerConnection.ts"
import { dial } from "./Dialer.ts"

export interface IdentifyOptions {
  readonly address: Address
  readonly target: HostPort
  /** The only accepted host key; it need not be a trusted one. */
  readonly publicKey: PublicKey
  readonly remainingMs: number
  readonly privateKey: string
  /** This node's public key with its comment. */
  readonly ownLine: string
  readonly introduction?: Introduction | undefined
  readonly events: ConnectionEvents
}

/** Fails with `NoLeader` if the node does not answer, and with `MembershipRejected` if it has another key. */
export const identify = (options: IdentifyOptions): Effect.Effect<PeerIdentity, NoLeader | MembershipRejected> =>
  Effect.callback((resume) => {
    const { address, remainingMs } = options
    const { keys } = parseAuthorizedKeys(options.publicKey)
    let connection: PeerConnection | null = null
    let otherKey: string | null = null
    let isOver = false
    const end = (result: Effect.Effect<PeerIdentity, NoLeader | MembershipRejected>) => {
      if (isOver) return
      stop()
      resume(result)
    }
    const stop = () => {
      isOver = true
      clearTimeout(timer)
      giveUp()
      connection?.close("the node has been identified")
    }
    const fail = (reason: string) =>
      end(Effect.fail(
        otherKey === null
          ? new NoLeader({ message: `the node at ${address} cannot be reached: ${reason}` })
          : new MembershipRejected({ reason: otherKey, final: true })
      ))
    const verify = (blob: Buffer): AuthorizedKey | string => {
      const key = findKey(keys, blob)
      if (key !== undefined) return key
      const given = keys[0]?.fingerprint ?? options.publicKey
      return otherKey = `the node at ${address} has the key ${fingerprintOf(blob)}, not the given key ${given}`
    }
    const timer = setTimeout(() => fail(`it did not answer within ${remainingMs} ms`), remainingMs)
    const giveUp = dial({
      target: options.target,
      privateKey: options.privateKey,
      ownLine: options.ownLine,
      introduction: options.introduction,
      purpose: "call",
      connectTimeoutMs: remainingMs,
      timeoutMs: remainingMs,
      verify,
      events: {
        ...options.events,
        // Any node may identify itself.
        judge: () => ({ _tag: "guest" }),
        established: ({ peer }) => peer === null ? fail("it did not identify itself") : end(Effect.succeed(peer)),
        message: () => fail("it sent an unexpected message"),
        closed: (_connection, reason) => fail(reason)
      },
      connected: (one) => {
        connection = one
        if (isOver) one.close("the node has been identified")
      },
      failed: fail
    })
    return Effect.sync(stop)
  })

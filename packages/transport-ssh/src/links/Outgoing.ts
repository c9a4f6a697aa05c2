/** The connections that a node opens itself: to members, and for single requests. */
import {
  type Address,
  type AdminCommand,
  type AdminResult,
  type HostPort,
  InvalidRequest,
  type NodeId,
  type NoLeader,
  type OpenTransport
} from "@distkv/core"
import { findMember, splitHostPort } from "@distkv/core/internal"
import { Effect } from "effect"
import { type AuthorizedKey, fingerprintOf } from "../keys/AuthorizedKeys.ts"
import type { OwnKey } from "../keys/OwnKey.ts"
import type { TrustedKeys } from "../keys/TrustedKeys.ts"
import { Resolver } from "../meetings/Resolver.ts"
import type { Introduction } from "../secrets/Introduction.ts"
import type { SshSettings } from "../SshSettings.ts"
import { dial, type LoginRequest } from "./Dialer.ts"
import { EveryAddress } from "./EveryAddress.ts"
import type { Links } from "./Links.ts"
import { call } from "./RemoteCall.ts"

export interface Dialling {
  readonly settings: SshSettings
  readonly key: OwnKey
  readonly trusted: TrustedKeys
  /** Absent if this node has no secret. */
  readonly introduction: Introduction | undefined
}

/** The parts of a request to log in that are this node's own. */
export const credentialsFor = (
  { introduction, key }: Dialling
): Pick<LoginRequest, "privateKey" | "ownLine" | "introduction"> => ({
  privateKey: key.privateKey,
  ownLine: key.line,
  introduction
})

/** The key that a host presented, if it is trusted or a secret may introduce it, or the reason to reject it. */
export const findHostKey = (parts: Dialling, blob: Buffer): AuthorizedKey | string => {
  parts.trusted.refresh()
  return parts.trusted.find(blob) ?? parts.introduction?.readHostKey(blob) ??
    `its key ${fingerprintOf(blob)} is not in this node's ${parts.trusted.path}` +
      (parts.settings.trust === "members" ? ", and no member has it" : "")
}

/** The same for a connection to another node. */
const verifyHost = (parts: Dialling, blob: Buffer): AuthorizedKey | string => {
  const key = findHostKey(parts, blob)
  return typeof key !== "string" && key.publicKey === parts.key.publicKey
    ? "it is this node itself, or a node with a copy of its key"
    : key
}

/** Sends a request to the node at an address. */
const ask = (
  parts: Dialling,
  links: Links,
  address: Address,
  command: AdminCommand,
  remainingMs: number
): Effect.Effect<AdminResult, NoLeader | InvalidRequest> =>
  Effect.flatMap(parseTarget(address), (target) =>
    call({
      address,
      target,
      command,
      remainingMs,
      ...credentialsFor(parts),
      verify: (blob) => verifyHost(parts, blob),
      events: links.events,
      adopt: (connection) => links.adopt(connection)
    }))

/** A request to join goes to every address of a name. Any other is meant for one node. */
export const makeCall = (parts: Dialling, links: Links): OpenTransport["call"] => {
  const addresses = new EveryAddress(new Resolver("::").resolve)
  return (address, command, remainingMs) =>
    command._tag === "Join"
      ? addresses.call(address, remainingMs, (one, shareMs) => ask(parts, links, one, command, shareMs))
      : ask(parts, links, address, command, remainingMs)
}

export const parseTarget = (address: Address): Effect.Effect<HostPort, InvalidRequest> => {
  const target = splitHostPort(address)
  return target === undefined
    ? Effect.fail(
      new InvalidRequest({
        message: `an address must be HOST:PORT, such as 127.0.0.1:12000, not ${JSON.stringify(address)}`
      })
    )
    : Effect.succeed(target)
}

/** Dials a member where it was last met or else at its address in the membership, and accepts only the member's key. */
export const reach = (parts: Dialling, links: Links, id: NodeId, done: (reached: boolean) => void): () => void => {
  const member = findMember(links.membership, id)
  const located = links.addresses.locationOf(id)
  const target = member === undefined ? undefined : splitHostPort(located ?? member.address)
  const failed = (reason: string) => {
    links.addresses.missedAt(id, located)
    links.unreached(id, reason)
    done(false)
  }
  const failSoon = (reason: string) => {
    const timer = setTimeout(() => failed(reason), 0)
    return () => clearTimeout(timer)
  }
  if (member === undefined || target === undefined) return failSoon("its address is not of the form HOST:PORT")
  parts.trusted.refresh()
  if (!parts.trusted.has(member.publicKey) && parts.introduction === undefined) {
    return failSoon(
      `its key is not in this node's ${parts.trusted.path}; add this line there: ${member.publicKey}`
    )
  }
  return dial({
    target,
    ...credentialsFor(parts),
    purpose: "link",
    connectTimeoutMs: Math.max(250, parts.settings.electionTimeoutMs),
    timeoutMs: Math.max(2000, 2 * parts.settings.electionTimeoutMs),
    extendForMs: parts.settings.loginGraceMs,
    verify: (blob) => {
      const key = verifyHost(parts, blob)
      return typeof key === "string" || key.publicKey === member.publicKey
        ? key
        : `it has the key ${key.fingerprint}, which is not the key of ${id}`
    },
    events: links.events,
    found: (source) => links.addresses.foundAt(id, source),
    connected: (connection) => {
      done(true)
      links.adopt(connection)
    },
    failed
  })
}

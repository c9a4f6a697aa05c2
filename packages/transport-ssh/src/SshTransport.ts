/**
 * The transport between nodes over SSH: public keys on both sides, one connection per pair, and separate lanes for Raft
 * traffic and control requests. `docs/internals/architecture.md` describes it; the `Transport` port states its laws.
 */
import {
  type Address,
  type Envelope,
  type HostPort,
  type Identity,
  type OpenTransport,
  type StartError,
  StorageFailed,
  Transport
} from "@distkv/core"
import {
  findTickDelay,
  formatHostPort,
  maxTimerMs,
  MemberLanes,
  refuseUnknownOptions,
  TransportOptions
} from "@distkv/core/internal"
import { type Config, Context, Effect, Layer, Queue, Redacted, type Scope } from "effect"
import { randomBytes } from "node:crypto"
import { hostname } from "node:os"
import { Acceptor, type AcceptorEvents } from "./accepting/Acceptor.ts"
import { ClientGateway } from "./clients/ClientGateway.ts"
import { prepare } from "./keys/Keys.ts"
import { TrustedKeys } from "./keys/TrustedKeys.ts"
import { identify } from "./links/Identify.ts"
import { Links } from "./links/Links.ts"
import { credentialsFor, type Dialling, makeCall, parseTarget, reach } from "./links/Outgoing.ts"
import { SshMeetings } from "./meetings/SshMeetings.ts"
import { Introduction } from "./secrets/Introduction.ts"
import { deriveMac, readSecrets } from "./secrets/Secrets.ts"
import { type Log, SshCounters } from "./SshLog.ts"
import {
  computeTickMs,
  optionsConfig,
  resolveSettings,
  sshOptionNames,
  type SshTransportOptions,
  withTiming
} from "./SshSettings.ts"
import { encryption } from "./wire/Encryption.ts"

export type { SshTransportOptions, Trust } from "./SshSettings.ts"

/** Counters of connections and authentications. */
export interface SshStats extends Readonly<SshCounters> {
  /** Connections that are not authenticated yet. */
  readonly unauthenticated: number
  /** Authenticated connections, both incoming and outgoing. */
  readonly connections: number
}

/** When the transport closes, it waits this long for connections to close, in milliseconds. */
const farewellMs = 600
/**
 * If a key seems to be revoked, the files are read again after this delay before connections are closed, in
 * milliseconds.
 */
const recheckMs = 200

interface Parts extends Dialling {
  readonly clients: ClientGateway
  readonly counters: SshCounters
  readonly log: Log
  /** The open transports of this layer, normally one. */
  readonly open: Set<{ readonly links: Links; readonly acceptor: Acceptor }>
}

/** The controls of the SSH transport. Its Layers also provide the `Transport` of a node. */
export class SshTransport extends Context.Service<SshTransport, {
  /** Reads the files of trusted keys again, as on SIGHUP. Connections of revoked keys are closed. */
  readonly reload: Effect.Effect<void>
  readonly stats: () => SshStats
}>()("@distkv/transport-ssh/SshTransport") {
  /**
   * A transport over SSH. It creates the node's key if there is none, reads the trusted keys, and listens once the node
   * opens it. Fails with `InvalidRequest` if an option is invalid or a key cannot be used, and with `StorageFailed` if
   * the directory cannot be read or written.
   */
  static readonly layer = (
    options: SshTransportOptions
  ): Layer.Layer<Transport | SshTransport, StartError> => Layer.effectContext(make(options))

  /**
   * The same layer, with options from Effect's `Config` under the names that `distkv start` uses: `DISTKV_DATA_DIR`
   * (default `./raft`), `DISTKV_RAFT`, `DISTKV_ADVERTISE`, `DISTKV_TRUST`, and `DISTKV_SECRET_FILE` or
   * else `DISTKV_SECRET`. With a secret and `DISTKV_PEERS` or `DISTKV_JOIN`, the default address is that of
   * `distkv start`.
   */
  static readonly config: Layer.Layer<Transport | SshTransport, StartError | Config.ConfigError> = Layer.effectContext(
    Effect.flatMap(optionsConfig, (options) => make(options))
  )
}

const make = Effect.fnUntraced(function*(
  options: SshTransportOptions
): Effect.fn.Return<Context.Context<Transport | SshTransport>, StartError, Scope.Scope> {
  yield* refuseUnknownOptions("SshTransport", options, sshOptionNames)
  const settings = yield* resolveSettings(options)
  const run = Effect.runForkWith(yield* Effect.context())
  const log: Log = (level, message) => void run(writers[level](message))
  const macs = yield* Effect.forEach(yield* readSecrets(options), (secret) => deriveMac(secret, settings.cluster))
  const { created, key } = yield* prepare(settings.dataDir, options)
  const introduction = macs.length === 0 ? undefined : new Introduction(macs, key.publicKey)
  const trusted = new TrustedKeys(settings.dataDir, log)
  trusted.refresh(true)
  if (trusted.unreadable !== null) {
    return yield* new StorageFailed({
      message: `${trusted.unreadable} cannot be read, so no other node could be trusted`
    })
  }
  if (created && introduction === undefined) {
    log(
      "info",
      `created the key ${key.file}. For other nodes to trust this one, add this line to their authorized.keys: ` +
        key.line
    )
  }
  const counters = new SshCounters()
  const clients = new ClientGateway(settings, trusted, counters, log)
  const parts: Parts = { settings, key, trusted, introduction, clients, counters, log, open: new Set() }
  const keyChanges = yield* Queue.sliding<true>(1)
  yield* every(settings.keyPollIntervalMs, () => {
    if (readKeys(parts, false)) Queue.offerUnsafe(keyChanges, true)
  })
  yield* Effect.forkScoped(Effect.forever(Effect.andThen(Queue.take(keyChanges), closeUntrusted(parts))))
  const transport = Transport.of({
    publicKey: key.publicKey,
    hasSecret: introduction !== undefined,
    hostName: hostname(),
    open: (identity, receive, timing, linkClosed, linkOpened) => {
      const { difference, settings: timed } = withTiming(settings, options, timing)
      if (difference !== null) log("warn", difference)
      return openTransport({ ...parts, settings: timed }, identity, receive, timing?.graceMs, linkClosed, linkOpened)
    }
  })
  const ssh = SshTransport.of({
    reload: Effect.andThen(Effect.sync(() => readKeys(parts, true)), closeUntrusted(parts)),
    stats: () => {
      const open = [...parts.open]
      return {
        ...parts.counters,
        unauthenticated: open.reduce((sum, { acceptor }) => sum + acceptor.unauthenticated, 0),
        connections: open.reduce((sum, { links }) => sum + links.connectionCount, 0)
      }
    }
  })
  const given = { ...options, secret: options.secret && Redacted.make(options.secret) }
  return Context.make(Transport, transport).pipe(Context.add(SshTransport, ssh), Context.add(TransportOptions, given))
})

const writers = {
  debug: Effect.logDebug,
  info: Effect.logInfo,
  warn: Effect.logWarning,
  error: Effect.logError
} as const

/**
 * Repeats a check until the scope closes. In an idle process, this costs less than half as much as a sleeping fiber.
 */
const every = (ms: number, check: () => void): Effect.Effect<unknown, never, Scope.Scope> =>
  Effect.suspend(() => {
    const periodMs = Math.min(Math.ceil(ms), maxTimerMs - 1)
    const schedule = (): NodeJS.Timeout =>
      setTimeout(() => {
        timer = schedule()
        check()
      }, findTickDelay(Number(process.hrtime.bigint()) / 1e6, periodMs)).unref()
    let timer = schedule()
    return Effect.addFinalizer(() => Effect.sync(() => clearTimeout(timer)))
  }).pipe(Effect.uninterruptible)

/** Reads the files that have changed, or all of them if `always`. True if connections may have to be closed. */
const readKeys = ({ clients, trusted }: Parts, always: boolean): boolean => {
  trusted.refresh(always)
  clients.refresh(always)
  return trusted.takeChange() || clients.outdated().length > 0
}

/** Closes the connections of removed keys if a second read confirms the removal. */
const closeUntrusted = Effect.fnUntraced(function*(parts: Parts): Effect.fn.Return<void> {
  yield* Effect.sleep(recheckMs)
  parts.trusted.refresh(true)
  for (const { links } of parts.open) links.recheckTrust()
  parts.clients.refresh(true)
  parts.clients.closeOutdated()
})

const openTransport = Effect.fnUntraced(function*(
  parts: Parts,
  identity: Identity,
  receive: (envelope: Envelope) => void,
  graceMs: (() => number) | undefined,
  linkClosed: Links["onLinkClosed"],
  linkOpened: Links["onLinkOpened"]
): Effect.fn.Return<OpenTransport, StartError, Scope.Scope> {
  const { counters, key, log, settings, trusted } = parts
  const { clusterId, incarnation, nodeId } = identity
  const own = { nodeId, incarnation, clusterId, publicKey: key.publicKey }
  const run = randomBytes(8).toString("hex")
  const links: Links = new Links(
    settings,
    own,
    run,
    trusted,
    receive,
    (id, done) => reach(parts, links, id, done),
    counters,
    log,
    (yield* MemberLanes) ?? undefined
  )
  links.onLinkClosed = linkClosed
  links.onLinkOpened = linkOpened
  let meetings: SshMeetings | undefined
  const acceptor = makeAcceptor(parts, links, (channel, { publicKey }) => meetings?.serve(channel, publicKey))
  const entry = { links, acceptor }
  yield* Effect.addFinalizer(() => Effect.andThen(Effect.sync(() => parts.open.delete(entry)), close(entry)))
  const ports = settings.port === 0 && identity.raftPort !== null ? [identity.raftPort, 0] : [settings.port]
  const port = yield* acceptor.listen(ports)
  if (parts.introduction !== undefined) meetings = new SshMeetings(parts, links, { host: acceptor.host, port })
  parts.open.add(entry)
  log("info", `listening for peers on port ${port}, SSH in ${encryption === "native" ? "native code" : encryption}`)
  yield* every(computeTickMs(settings), () => links.tick(graceMs?.() ?? 0))
  const wanted: HostPort = settings.advertise ?? { host: settings.host, port }
  return {
    address: formatHostPort(wanted.port === 0 ? { ...wanted, port } : wanted) as Address,
    send: (to, message) => links.send(to, message),
    flush: () => links.flush(),
    setMembership: (membership, committed) => links.setMembership(membership, committed),
    introduce: (introduction) => links.introduce(introduction),
    introductions: () => links.introductions(),
    setClusterId: (id) => links.setClusterId(id),
    links: () => links.links(),
    traffic: () => links.traffic(),
    level: (id) => links.level(id),
    isStarved: links.isStarved,
    silentMs: links.silentMs,
    call: makeCall(parts, links),
    identify: (address, publicKey, remainingMs) =>
      Effect.flatMap(
        parseTarget(address),
        (target) =>
          identify({ address, target, publicKey, remainingMs, ...credentialsFor(parts), events: links.events })
      ),
    meetings
  }
})

const makeAcceptor = (parts: Parts, links: Links, meeting: AcceptorEvents["meeting"]): Acceptor => {
  const { clients, counters, introduction, key, log, settings, trusted } = parts
  const events: AcceptorEvents = {
    isMember: (source) => links.addresses.has(source),
    find: (blob) => {
      trusted.refresh()
      return trusted.find(blob)
    },
    clients,
    connection: links.events,
    connected: (connection) => links.adopt(connection),
    ...(introduction !== undefined && { introduction, meeting })
  }
  return new Acceptor({ ...settings, privateKey: key.privateKey }, events, counters, log)
}

/** Closes all connections, waits briefly for them to end, and destroys the remaining sockets. */
const close = Effect.fnUntraced(function*(
  { acceptor, links }: { readonly links: Links; readonly acceptor: Acceptor }
): Effect.fn.Return<void> {
  acceptor.close()
  links.close()
  yield* acceptor.idle(farewellMs)
  acceptor.destroy()
})

/**
 * The settings of a node. All have defaults.
 *
 * Each entry of `nodeSettings` and `limitSettings` is the whole definition of one setting: its type, check and default,
 * its names in a file and in the environment, and its flag.
 */
import { Duration, Schema } from "effect"
import { parseHostPort, parseReachable } from "./domain/HostPort.ts"
import { Address, HttpAddress, NodeId } from "./domain/Identity.ts"
import { type DurationInput, millisOf } from "./domain/Milliseconds.ts"
import * as SettingText from "./domain/SettingText.ts"
import * as Setting from "./Setting.ts"

const GivenAddress = Address.check(
  Schema.makeFilter((text: string) =>
    parseHostPort(text) !== undefined ||
    `${JSON.stringify(text)} is not an address of the form HOST:PORT, such as 127.0.0.1:12000`
  )
)

const ReachableAddress = Address.check(Schema.makeFilter((text: string) => parseReachable(text) !== undefined))

/**
 * What a new node does at its first start:
 *
 * - `"bootstrap"`: create a cluster with this node as its only member.
 * - `{ join }`: join the cluster of the members at these addresses, trying them in turn until one admits the node or
 *   the cluster permanently refuses it.
 * - `"await"` (the default): wait for a call of `join` here or of `members.add` on a member.
 *
 * Ignored once the node is a member, so that an application can run the same code at every start.
 */
export const Start = Schema.Union([
  Schema.Literal("bootstrap"),
  Schema.Literal("await"),
  Schema.Struct({ join: Schema.Array(GivenAddress) })
])
export type Start = typeof Start.Type

/** A string for the types, so that callers need no branded id. */
const nodeIdText: SettingText.Notation<string> = SettingText.nodeId

const MiB = 1024 * 1024

export const limitSettings = {
  /** The maximum number of waiting writes. */
  pendingWrites: Setting.count(16_384),
  /** The maximum size of all waiting writes, in bytes. */
  pendingBytes: Setting.bytes(64 * MiB),
  /** The maximum number of waiting reads. */
  pendingReads: Setting.count(65_536),
  /** The maximum size of a leader's uncommitted entries, in bytes. */
  uncommittedBytes: Setting.bytes(64 * MiB),
  /** The maximum size of unacknowledged entries sent to one follower, in bytes. */
  inflightBytes: Setting.bytes(4 * MiB),
  /** The maximum size of entries kept in memory for followers that lack them, in bytes. */
  logWindowBytes: Setting.bytes(16 * MiB),
  /** The history keeps at most this many revisions. */
  historyRevisions: Setting.count(1_000_000),
  /** The history keeps at most this many bytes. The last minute is kept beyond both limits, up to 2 GiB. */
  historyBytes: Setting.bytes(256 * MiB),
  /** A compacted log keeps at most this many entries for followers that are a little behind. */
  logEntries: Setting.count(100_000),
  /** A compacted log keeps at most this many bytes of such entries. */
  logBytes: Setting.bytes(64 * MiB),
  /** The maximum rate at which a snapshot is sent to followers. */
  snapshotBytesPerSecond: Setting.bytes(256 * MiB),
  /** The maximum size of a value, in bytes. */
  valueBytes: Setting.bytes(MiB)
}

/** Limits on the work that a node accepts. Calls beyond them fail immediately with `Overloaded`. */
export const Limits: Schema.Struct<Setting.Fields<typeof limitSettings>> = Schema.Struct(
  Setting.fieldsOf(limitSettings)
)
export type Limits = typeof Limits.Type

/** The limits of a node that is given none. */
export const defaultLimits: Limits = Setting.defaultsOf(limitSettings)

export const nodeSettings = {
  /** Set at the first start (default: a random id). A later start with a different id fails with `InvalidRequest`. */
  nodeId: Setting.define({
    value: Schema.NullOr(NodeId),
    default: null,
    text: nodeIdText,
    flag: "The node's id, set at its first start (default: a random id)"
  }),
  /** What a new node does at its first start. Ignored once the node is a member. Default: `"await"`. */
  start: Setting.define({
    value: Start,
    default: "await",
    text: SettingText.start,
    expected: '{ peers: [HOST:PORT, …] }, { join: [HOST:PORT, …] }, "bootstrap" or "await"'
  }),
  /**
   * The address at which other nodes reach this one, if it differs from the one it listens on. With port 0, it is the
   * address that the transport reports.
   */
  advertise: Setting.define({
    value: Schema.NullOr(GivenAddress),
    default: null,
    text: SettingText.ownAddress,
    convert: (address) => typeof address === "string" && parseHostPort(address)?.port === 0 ? null : address,
    flag: "The address at which other nodes reach this one (default: the address of --raft)"
  }),
  /** The URL at which clients reach this node's HTTP interface; null if it has none. */
  http: Setting.define({ value: Schema.NullOr(HttpAddress), default: null, text: SettingText.httpAddress }),
  /**
   * A follower starts an election after one to two times this duration without a leader: sooner if it suspects a
   * failure, and up to 1.5 timeouts later if the leader was recently short of CPU time. Default: 1 s.
   */
  electionTimeout: Setting.duration({
    minimum: "50 millis",
    maximum: "1 minute",
    default: "1 second",
    flag: "Start an election after this long without a leader"
  }),
  /** How often the leader sends heartbeats. Unless it is set, a quiet cluster has only three per election timeout. */
  heartbeat: {
    ...Setting.duration({ minimum: "5 millis", maximum: "10 seconds", default: "100 millis" }),
    flag: "How often the leader sends heartbeats " +
      "(default: automatic, which is 100ms, and three per election timeout in a quiet cluster)"
  },
  /**
   * How much faster one member's monotonic clock may run than another's, as a fraction (0.01 is 1%). With this bound, a
   * leader serves `lease` reads without contacting other nodes. Null disables leases. It must be the same on all
   * members; if the clocks differ by more, such reads may be stale.
   */
  clockDrift: Setting.define({
    value: Schema.NullOr(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 10 }))),
    default: null,
    text: SettingText.restricted(SettingText.number, "a number from 0 to 10", (value) => value >= 0 && value <= 10),
    flag: "Enable lease reads. The value is how much faster one member's clock may run than another's, as a fraction " +
      "(0.01 is 1%); it must be the same on all members"
  }),
  /**
   * How often the state is checkpointed. A checkpoint is also made after `checkpointBytes` of changes. Default: 1 s.
   * Under a steady stream of writes, a shorter interval is stretched to at most 10 s or 4,000 entries.
   */
  checkpointInterval: Setting.duration({ minimum: "10 millis", maximum: "1 minute", default: "1 second" }),
  /**
   * The size of changes after which the state is checkpointed. Default: 8 MiB. Smaller checkpoints write the
   * same pages more often, which slows down writes to many keys by up to an eighth.
   */
  checkpointBytes: Setting.bytes(8 * MiB),
  /**
   * The node stops if a log commit takes longer. If the store has its own limit, the lower one applies.
   * Default: automatic, which is 5 minutes, and 10 s while a node on LMDB closes.
   */
  commitTimeout: Setting.duration({ minimum: "100 millis", maximum: "10 minutes", default: "10 seconds" })
}

/** The most voters that replicas can be told to keep. */
const maxVoters = 15

/** A time from 100 ms to 30 days, whose default depends on other settings. */
const silence = (flag: string): Setting.Setting<DurationInput, Schema.NullOr<Schema.Duration>> => {
  const time = Setting.duration({ minimum: "100 millis", maximum: "30 days", default: "1 second" })
  return { ...time, value: Schema.NullOr(time.value), default: null, flag }
}

/** The settings of a replica, which is a node with `peers` or with a secret. */
export const replicaSettings = {
  /** A voter that has been silent for this long changes places with a learner. Default: 10 election timeouts. */
  replaceAfter: silence(
    "Give the vote of a member that is silent for this long to a learner (default: 10 election timeouts)"
  ),
  /** A learner that has been silent for this long is dropped. If it returns, it joins again. Default: 10 minutes. */
  forgetAfter: silence("Drop a learner that is silent for this long (default: 10m)")
}

/** A name, such as that of a zone, with the rules of a node's id. By default there is none. */
export const labelSetting = (flag: string): Setting.Setting<string, Schema.NullOr<Schema.Codec<string>>> =>
  Setting.define({ value: Schema.NullOr<Schema.Codec<string>>(NodeId), default: null, text: nodeIdText, flag })

/** What a replica knows about its platform. */
export const platformSettings = {
  /** The data directory does not outlast the replica, so a voter that closes gives up its vote. Default: false. */
  ephemeral: Setting.define({
    value: Schema.Boolean,
    default: false,
    text: SettingText.toggle,
    flag: "The data directory does not outlast this replica, so it gives up its vote whenever it closes"
  }),
  /** False for a job or autoscaled worker: it never votes, and never creates or restores a cluster. Default: true. */
  voter: Setting.define({
    value: Schema.Boolean,
    default: true,
    text: SettingText.toggle,
    flag: "With --voter=false, for jobs and autoscaled workers: never vote, and never found or restore a cluster " +
      "(default: true)"
  }),
  /** The availability zone or rack of this replica. The voters are spread over the zones. */
  zone: labelSetting("The availability zone or rack of this replica; the voters are spread over the zones")
}

/** The settings of the store's clock, by which keys live. */
export const clockSettings = {
  /** Times to live also pass while the cluster is down, by the wall clocks of a quorum. Default: true. */
  countDowntime: Setting.define({
    value: Schema.Boolean,
    default: true,
    text: SettingText.toggle,
    flag: "With --count-downtime=false on all members, times to live stand still while the cluster is down " +
      "(default: true)"
  })
}

const takeoverTime = Setting.duration({ minimum: "1 second", maximum: "1 day", default: "30 seconds" })
const takeoverText: SettingText.Notation<DurationInput | "never"> = {
  metavar: takeoverTime.text.metavar,
  expected: `${takeoverTime.expected}, or never`,
  parse: (text) => text.trim().toLowerCase() === "never" ? "never" : takeoverTime.text.parse(text)
}

/** The settings of a node that has a bucket for its continuous backup. */
export const backupSettings = {
  /** Every moment of this long a past can be restored. Default: 7 days. */
  backupKeep: Setting.duration({
    minimum: "1 second",
    maximum: "3650 days",
    default: "7 days",
    flag: "Keep what is needed to restore any moment of this long a past"
  }),
  /**
   * While the store changes, a record is appended this often. Default: 1 second, but with `ephemeral`, each write waits
   * for its upload instead. Setting it ends that wait, so a crash of most voters loses the writes of this time.
   */
  backupInterval: Setting.duration({
    minimum: "100 millis",
    maximum: "1 hour",
    default: "1 second",
    flag:
      "Upload the latest writes this often. With --ephemeral, setting it lets writes end before their upload, so a " +
      "crash of most voters loses the writes of this time"
  }),
  /**
   * Empty replicas restore the backup once its cluster has written nothing there for this long. The cluster then stops
   * serving while it cannot reach the bucket. With `"never"`, which is the default, they wait for an operator.
   */
  takeoverAfter: {
    ...takeoverTime,
    expected: takeoverText.expected,
    text: takeoverText,
    convert: (input: unknown): unknown => input === "never" ? null : takeoverTime.convert(input),
    value: Schema.NullOr(takeoverTime.value),
    default: null,
    flag: "Let empty replicas restore the backup of a cluster that is silent for this long; the cluster then stops " +
      "serving while it cannot reach the bucket (default: never, so they wait for an operator)"
  } satisfies Setting.Setting<DurationInput | "never">
}

/** The settings inside `start`. */
export const startSettings = {
  peers: Setting.define({
    value: Schema.NullOr(Schema.NonEmptyArray(ReachableAddress)),
    default: null,
    text: SettingText.listOf(SettingText.address),
    expected: "a list of one or more HOST:PORT"
  }),
  expect: Setting.define({
    value: Schema.NullOr(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: maxVoters }))),
    default: null,
    text: SettingText.restricted(
      SettingText.whole,
      `a whole number from 1 to ${maxVoters}`,
      (value) => value >= 1 && value <= maxVoters
    ),
    flag: "The number of voters that replicas keep " +
      "(default: automatic, which is 3 with --peers, and that of the cluster with --join)"
  })
}

/** Starts identical replicas, which bootstrap or join a cluster, and keep it whole. */
export interface PeersStart {
  /** The `host:port` of the replicas. A name stands for all its addresses. This replica may be among them. */
  readonly peers: ReadonlyArray<string>
  /** The number of voters, 1 to 15. Further replicas are learners. Default: automatic, which is up to 3. */
  readonly expect?: number | undefined
}

/** Joins a cluster. If the transport has a secret, this is the same as `peers`, but never bootstraps. */
export interface JoinStart {
  readonly join: ReadonlyArray<string>
  /** Needs a secret. Default: the number of voters that the cluster keeps, if it keeps one. */
  readonly expect?: number | undefined
}

/**
 * Explains why these times are incompatible; undefined if they are not. The message uses `names`, because users know
 * them as settings or as flags.
 */
export const flawOfTiming = (
  timing: Pick<SettingsInput, "electionTimeout" | "heartbeat">,
  names: { readonly electionTimeout: string; readonly heartbeat: string } = {
    electionTimeout: "electionTimeout",
    heartbeat: "heartbeat"
  }
): string | undefined => {
  const electionTimeout = Duration.millis(millisOf(timing.electionTimeout ?? nodeSettings.electionTimeout.default))
  const heartbeat = Duration.millis(millisOf(timing.heartbeat ?? nodeSettings.heartbeat.default))
  const least = Duration.times(heartbeat, 3)
  if (Duration.isGreaterThanOrEqualTo(electionTimeout, least)) return undefined
  const { durationText } = SettingText
  return `${names.electionTimeout} is ${durationText(electionTimeout)}, but must be at least three times ` +
    `${names.heartbeat}, ${durationText(least)}: otherwise one lost packet looks like a failed node`
}

/** The complete, checked settings of a node. `SettingsInput` is the form in which they are given. */
export const Settings: Schema.Struct<Setting.Fields<typeof nodeSettings> & { readonly limits: typeof Limits }> = Schema
  .Struct({ ...Setting.fieldsOf(nodeSettings), limits: Limits })
  .check(Schema.makeFilter((settings) => flawOfTiming(settings) ?? true))
export type Settings = typeof Settings.Type

/** The settings of a node that is given none. */
export const defaultSettings: Settings = { ...Setting.defaultsOf(nodeSettings), limits: defaultLimits }

/** The settings that a caller may set; see `Settings`. A duration can be any `DurationInput`. */
export interface SettingsInput
  extends
    Omit<Setting.Inputs<typeof nodeSettings>, "start">,
    Setting.Inputs<typeof replicaSettings>,
    Setting.Inputs<typeof clockSettings>,
    Setting.Inputs<typeof platformSettings>,
    Setting.Inputs<typeof backupSettings>
{
  /** How the node finds its cluster: `{ peers }` for identical replicas, or one of `Start`. Default: `"await"`. */
  readonly start?: "bootstrap" | "await" | JoinStart | PeersStart | undefined
  /** Limits on the work that the node accepts. */
  readonly limits?: Partial<Limits> | undefined
}

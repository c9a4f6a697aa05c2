/** `backup`, `restore`, `verify`, `defrag` and `recover`: commands for data outside a running cluster. */
import { maxFirstRevision, SettingText } from "@distkv/core/internal"
import { lmdbSettings } from "@distkv/storage-lmdb/internal"
import { Effect, Option } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { givenMemoryLayer } from "../../options/ContainerMemory.ts"
import { misused } from "../ExitStatus.ts"
import { count, dataDir, endpoints, Json, orUndefined, timeoutWith, toggle, valued } from "../Flags.ts"
import { unlessStopped } from "../Signals.ts"

const file = Argument.String("file").pipe(
  Argument.withDescription("The backup file, - for standard input, or the URL of a continuous backup")
)

const isUrl = (text: string): boolean => /^[a-z][a-z\d]+:\/\//i.test(text)

const optional = (name: string, description: string) =>
  Argument.String(name).pipe(
    Argument.withDescription(description),
    Argument.optional,
    Argument.map(Option.getOrUndefined)
  )

const loadBucketCommands = Effect.promise(() => import("../offline/bucket.ts"))

/** A time without a zone would mean different moments on different machines. */
const time: SettingText.Notation<number> = {
  metavar: "time",
  expected: "a time with its zone, such as 2027-03-01T14:29:59Z",
  parse: (text) => {
    const isWhole = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)? ?(Z|[+-]\d\d:?\d\d)$/i.test(text.trim())
    const at = isWhole ? Date.parse(text.trim().replace(" ", "T").replace(" ", "")) : Number.NaN
    return Number.isNaN(at) ? undefined : at
  }
}

const twoMoments = "--at and --at-revision cannot be used together"
const momentWithoutUrl = "--at and --at-revision need the URL of a continuous backup"

const target = Argument.String("file").pipe(
  Argument.withDescription("The file to write the backup to, or - for standard output")
)

const markFile = orUndefined(
  valued("mark-file", SettingText.file, "The node's mark file (default: mark in the data directory)")
)

const containerMemory = orUndefined(
  valued("container-memory", lmdbSettings.containerMemory.text, lmdbSettings.containerMemory.flag!)
)

const minRevision = orUndefined(valued(
  "min-revision",
  SettingText.restricted(
    SettingText.whole,
    `a whole number from 1 to ${maxFirstRevision}`,
    (revision) => revision >= 1 && revision <= maxFirstRevision
  ),
  "Begin at this revision, or at the clock or the data's revision if one of them is higher"
))

export const backupCommand = Command.make(
  "backup",
  {
    endpoints,
    timeout: timeoutWith("How long the node may take to begin the copy, up to 60s (default: 5s)"),
    file: target
  },
  (flags) =>
    Effect.gen(function*() {
      const { backup } = yield* Effect.promise(() => import("../offline/backup.ts"))
      yield* unlessStopped(backup({ ...flags, json: yield* Json }))
    })
).pipe(Command.withDescription("Write a consistent copy of the whole store to a file"))

export const restoreCommand = Command.make("restore", {
  dataDir,
  nodeId: orUndefined(
    valued("node-id", SettingText.nodeId, "The id of the new cluster's first node (default: a random id)")
  ),
  raft: valued(
    "raft",
    SettingText.ownAddress,
    "The address at which other nodes will reach that node (default: 127.0.0.1:12000)"
  ).pipe(
    Flag.withDefault("127.0.0.1:12000")
  ),
  noTokens: toggle("no-tokens", "Leave out the access tokens of the backup"),
  keepTtls: toggle("keep-ttls", "Let keys keep the time that they had left, instead of counting the backup's age"),
  pauseQueues: toggle("pause-queues", "Pause all schedules and all queues with jobs, as for a drill"),
  minRevision,
  at: orUndefined(valued("at", time, "With a URL, restore the state at this time (default: the latest)")),
  atRevision: count("at-revision", 1, "With a URL, restore the state at this revision"),
  fromEtcd: toggle("from-etcd", "The file is a snapshot of etcd, made by etcdctl snapshot save"),
  skipHashCheck: toggle(
    "skip-hash-check",
    "With --from-etcd, do not check the file's SHA-256; a copy of member/snap/db has none"
  ),
  containerMemory,
  file
}, (flags) =>
  Effect.gen(function*() {
    if (flags.skipHashCheck && !flags.fromEtcd) return yield* misused("--skip-hash-check needs --from-etcd")
    if (flags.fromEtcd && flags.file === "-") {
      return yield* misused("--from-etcd needs a file, because a snapshot of etcd is not read in order: save it first")
    }
    const moments = [flags.at, flags.atRevision].filter((given) => given !== undefined).length
    const isBucket = isUrl(flags.file) && !flags.fromEtcd
    if (moments > 1) return yield* misused(twoMoments)
    if (moments > 0 && !isBucket) return yield* misused(momentWithoutUrl)
    const restore = isBucket
      ? (yield* loadBucketCommands).restoreFromBucket
      : flags.fromEtcd
      ? (yield* Effect.promise(() => import("../offline/etcd/restoreFromEtcd.ts"))).restoreFromEtcd
      : (yield* Effect.promise(() => import("../offline/restore.ts"))).restore
    yield* Effect.provide(unlessStopped(restore({ ...flags, json: yield* Json })), givenMemoryLayer(flags))
  })).pipe(
    Command.withDescription("Create the first node of a new cluster from a backup; requires a directory without data"),
    Command.withExamples([
      {
        command: "distkv restore monday.backup --data-dir n1",
        description: "Then start the node in n1, and after it the others with empty directories"
      },
      {
        command: "distkv restore s3://shop/kv --at 2027-03-01T14:29:59Z --data-dir n1",
        description: "Go back to a moment of a continuous backup"
      },
      {
        command: "age --decrypt -i key.txt monday.age | distkv restore - --data-dir n1",
        description: "Restore an encrypted backup"
      },
      { command: "distkv restore --from-etcd etcd.db --data-dir n1", description: "Move from etcd" }
    ])
  )

export const verifyCommand = Command.make("verify", {
  dataDir,
  markFile,
  backup: optional("backup", "A backup file, - for standard input, or the URL of a continuous backup")
}, ({ backup, ...flags }) =>
  Effect.gen(function*() {
    if (backup !== undefined && isUrl(backup)) {
      return yield* unlessStopped((yield* loadBucketCommands).verifyBucket({ url: backup, json: yield* Json }))
    }
    if (backup !== undefined) {
      const { verifyBackup } = yield* Effect.promise(() => import("../offline/verifyBackup.ts"))
      return yield* verifyBackup({ file: backup, json: yield* Json })
    }
    const { verify } = yield* Effect.promise(() => import("../offline/verify.ts"))
    yield* unlessStopped(verify({ ...flags, json: yield* Json }))
  })).pipe(Command.withDescription("Check every record of a backup, or else of the data directory of a stopped node"))

export const defragCommand = Command.make("defrag", { dataDir, markFile }, (flags) =>
  Effect.gen(function*() {
    const { defrag } = yield* Effect.promise(() => import("../offline/defrag.ts"))
    yield* unlessStopped(defrag({ ...flags, json: yield* Json }))
  })).pipe(Command.withDescription("Give the space of deleted data back to the file system; the node must be stopped"))

export const recoverCommand = Command.make("recover", {
  dataDir,
  markFile,
  forceNewCluster: toggle(
    "force-new-cluster",
    "Confirm that the old cluster is abandoned, and create a new one from this node's data"
  ),
  minRevision,
  at: orUndefined(valued("at", time, "With a URL, go back to the state at this time (default: the latest)")),
  atRevision: count("at-revision", 1, "With a URL, go back to the state at this revision"),
  containerMemory,
  timeout: timeoutWith("Has no effect; kept for compatibility"),
  url: optional("url", "A continuous backup: declare its cluster dead instead, so that empty replicas start from it")
}, ({ at, atRevision, url, ...flags }) =>
  Effect.gen(function*() {
    if (at !== undefined || atRevision !== undefined) {
      if (at !== undefined && atRevision !== undefined) return yield* misused(twoMoments)
      if (url === undefined) return yield* misused(momentWithoutUrl)
      if (!flags.forceNewCluster) {
        return yield* misused(
          "recover abandons the old cluster, and takes back all writes after that moment: to confirm, add --force-new-cluster"
        )
      }
      return yield* unlessStopped((yield* loadBucketCommands).rewindBucket({ url, at, atRevision, json: yield* Json }))
    }
    if (!flags.forceNewCluster) {
      return yield* misused(
        `recover permanently abandons the old cluster, including all writes that ${
          url === undefined ? "this node" : "the bucket"
        } has not ` +
          "received: to confirm, add --force-new-cluster"
      )
    }
    if (url !== undefined) {
      return yield* unlessStopped((yield* loadBucketCommands).declareBucketDead({ url, json: yield* Json }))
    }
    const { recover } = yield* Effect.promise(() => import("../offline/recover.ts"))
    yield* unlessStopped(recover({ ...flags, json: yield* Json }))
  }).pipe(Effect.provide(givenMemoryLayer(flags)))).pipe(
    Command.withDescription(
      "Create a new cluster from this node's data, after the quorum of the old one is permanently lost"
    )
  )

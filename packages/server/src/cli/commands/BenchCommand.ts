/** `bench`: measures a running cluster. The code of the benchmark is loaded only when it runs. */
import { SettingText } from "@distkv/core/internal"
import { Duration, Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { misused } from "../ExitStatus.ts"
import { choice, count, endpoints, Json, orUndefined, timeout, valued } from "../Flags.ts"

/** The most keys that one range delete removes. */
const maxKeys = 10_000

/** The default limit of a cluster. */
const maxValueSize = 1024 * 1024

const maxClients = 10_000

const share = SettingText.restricted(SettingText.number, "a number from 0 to 1", (value) => value >= 0 && value <= 1)

export const benchCommand = Command.make("bench", {
  endpoints,
  timeout,
  clients: count(
    "clients",
    1,
    "The number of concurrent clients, each of which waits for a reply before its next call (default: 64)"
  ),
  duration: valued("duration", SettingText.duration, "How long to measure (default: 10s)").pipe(
    Flag.withDefault(Duration.seconds(10))
  ),
  warmUp: valued("warm-up", SettingText.duration, "How long to run the load before measuring (default: 2s)").pipe(
    Flag.withDefault(Duration.seconds(2))
  ),
  valueSize: count("value-size", 0, "The size of each value in bytes (default: 256)"),
  readRatio: orUndefined(
    valued("read-ratio", share, "The fraction of calls that are reads, from 0 to 1 (default: 0)")
  ),
  keys: count("keys", 1, "The number of keys, at most 10000 (default: 10000)"),
  consistency: choice(
    "consistency",
    ["linearizable", "lease", "stale"],
    "How fresh reads must be (default: linearizable)"
  ).pipe(Flag.withDefault("linearizable"))
}, (flags) =>
  Effect.gen(function*() {
    const { clients = 64, keys = maxKeys, readRatio = 0, valueSize = 256 } = flags
    if (keys > maxKeys) return yield* misused(`--keys must be at most ${maxKeys}, not ${keys}`)
    if (valueSize > maxValueSize) {
      return yield* misused(`--value-size must be at most ${maxValueSize}, not ${valueSize}`)
    }
    if (clients > maxClients) return yield* misused(`--clients must be at most ${maxClients}, not ${clients}`)
    if (Duration.toMillis(flags.duration) < 1) return yield* misused("--duration must be at least 1ms")
    const { bench } = yield* Effect.promise(() => import("../bench/bench.ts"))
    yield* bench({ ...flags, clients, keys, readRatio, valueSize, json: yield* Json })
  })).pipe(
    Command.withDescription(
      "Measure the throughput and latency of a running cluster; the keys that it writes are deleted afterwards"
    ),
    Command.withExamples([
      {
        command: "distkv bench --clients 64 --duration 30s --read-ratio 0.9",
        description: "64 clients, with nine reads for each write"
      }
    ])
  )

/** The options of all benchmarks. */
import { tmpdir } from "node:os"
import { parseArgs } from "node:util"

export interface Options {
  readonly clients: ReadonlyArray<number> | undefined
  readonly rounds: number | undefined
  readonly seconds: number | undefined
  readonly warmUp: number | undefined
  readonly only: ReadonlyArray<string> | undefined
  readonly rows: ReadonlyArray<string> | undefined
  readonly at: "leader" | "all"
  readonly keys: ReadonlyArray<number> | undefined
  readonly voters: ReadonlyArray<number> | undefined
  readonly factors: ReadonlyArray<number> | undefined
  readonly millicores: number | undefined
  readonly chart: string | undefined
  readonly writes: number | undefined
  readonly minutes: number | undefined
  readonly quick: boolean
  /** The parent of the data directories. */
  readonly dir: string
  readonly json: string | undefined
  readonly install: boolean
  readonly against: string | undefined
  readonly packed: string | undefined
  readonly of: string | undefined
  readonly top: number | undefined
  readonly thread: boolean
  readonly again: boolean
  readonly from: string | undefined
  readonly help: boolean
  /** The arguments as they were given. */
  readonly args: ReadonlyArray<string>
}

export const help = `npm run bench -- [NAME,…] [options]     without a name, all sections but meter run

  --quick          short turns on shared clusters; only shows that everything works
  --clients LIST   numbers of concurrent clients
  --keys LIST      growth, ttl, etcd, redis: numbers of keys; client: number of idle watches; workflows, jobs: the backlog
  --voters LIST    failover: sizes of the clusters (default 3,5)
  --factors LIST   overload: multiples of the capacity (default 1,3,10)
  --millicores N   overload: each node's CPU quota (default 500, at least 50)
  --chart FILE     overload: measure nothing, but print the saved rows of earlier runs, and draw them as SVG
  --minutes N      start no further section after this time
  --writes N       history: number of writes (default 1.5 million)
  --rounds N       number of turns of each contender
  --seconds N      duration of each measurement
  --warm-up N      least seconds of the same load before a contender's first measurement (1 before later ones)
  --only LIST      measure only these contenders; ordinary: some of distkv, protocol, release, redis
                   redis: some of three, one, release, run, release-run, redis, which start in the given order;
                   failover: some of distkv, etcd
  --rows LIST      client: some of writes, reads, locks, transfers, watches; workflows: of workflows, queue, backlog;
                   etcd: some of put, txn, get, fan-out, resume, pages, lists; footprint: of start, idle, calls;
                   ordinary: some of sets, gets, jobs, idle, backlog, hits, inexact
                   jobs: some of backlog, single, trickle, counter, counters, cache, long
                   redis: some of get, get-follower, set, set-follower, get-beside-set, chain, chains-48, sets-64,
                   gets-64, sets-piped, gets-piped, idle, job, backlog, messages, timers, kv.get, kv.set, kv.queue,
                   kv.timers, large
                   failover: some of killed, frozen
                   overload: rows such as client/lists, or all of one way or load, such as embedded or bursts
                   meter: some of get, get-follower, set, gets-64, sets-64, get-50k, set-50k, job, kv.get, kv.set,
                   kv.sets-64, kv.get-50k, kv.set-50k, kv.queue, client.get, client.set, client.gets-64,
                   client.sets-64, http.get, http.set, idle
  --at leader|all  etcd: the nodes that the clients call (default leader)
  --dir DIR        parent of the data directories (default: the system's temporary directory)
  --json FILE      file for the results (default bench/results/NAME.json, NAME-native.json with the addon;
                   bench/results/quick with --quick)
  --install        first install wrk, etcd, Go, Redis and valgrind (needs Debian and root); an etcd earlier on the PATH is still preferred
  --against COMMIT the commit, released version or packed .tgz file to compare with; ordinary (default 0.4.0),
                   redis (default 0.6.0), and meter, which also takes a .json file that it has saved;
                   failover takes a commit or version; overload measures it instead of this checkout
  --packed FILE    ordinary, redis, meter, overload: a packed distkv to measure, instead of this checkout;
                   here and in --against, overload also takes a folder in which distkv is installed
  --no-thread      redis: embedded nodes run on their service's main thread
  --of COMMIT      meter: what to count instead of this checkout, in the same forms as --against
  --top N          meter: list N files, functions, kinds of machine code and native functions for each row
  --again          meter: also count code that was counted before
  --from DIR       document, overload: directory of the results (default bench/results)
`

const config = {
  clients: { type: "string" },
  keys: { type: "string" },
  voters: { type: "string" },
  factors: { type: "string" },
  millicores: { type: "string" },
  chart: { type: "string" },
  rounds: { type: "string" },
  writes: { type: "string" },
  minutes: { type: "string" },
  seconds: { type: "string" },
  "warm-up": { type: "string" },
  only: { type: "string" },
  rows: { type: "string" },
  at: { type: "string", default: "leader" },
  quick: { type: "boolean", default: false },
  dir: { type: "string", default: tmpdir() },
  json: { type: "string" },
  install: { type: "boolean", default: false },
  against: { type: "string" },
  packed: { type: "string" },
  of: { type: "string" },
  top: { type: "string" },
  "no-thread": { type: "boolean", default: false },
  again: { type: "boolean", default: false },
  from: { type: "string" },
  help: { type: "boolean", default: false }
} as const

const parsePositive = (name: string, text: string): number => {
  const value = Number(text)
  if (!Number.isInteger(value) || value < 1) throw new Error(`--${name}: ${text} is not a positive integer`)
  return value
}

/** The names that a flag has chosen, in their usual order. */
export const select = <Name extends string>(
  flag: string,
  all: ReadonlyArray<Name>,
  given: ReadonlyArray<string> = all
): ReadonlyArray<Name> => {
  const unknown = given.find((name) => !all.includes(name as Name))
  if (unknown !== undefined) throw new Error(`${flag}: ${unknown} is not one of ${all.join(", ")}`)
  return all.filter((name) => given.includes(name))
}

/** Throws if the options are invalid. */
export const parseOptions = (args: ReadonlyArray<string>): Options => {
  const { values } = parseArgs({ args: [...args], options: config })
  const number = (name: "rounds" | "seconds" | "warm-up" | "writes" | "minutes" | "top" | "millicores") => {
    const text = values[name]
    return text === undefined ? undefined : parsePositive(name, text)
  }
  const numbers = (name: "clients" | "keys" | "voters" | "factors") =>
    values[name]?.split(",").map((text) => parsePositive(name, text))
  if (values.at !== "leader" && values.at !== "all") throw new Error("--at must be leader or all")
  return {
    clients: numbers("clients"),
    keys: numbers("keys"),
    voters: numbers("voters"),
    factors: numbers("factors"),
    millicores: number("millicores"),
    chart: values.chart,
    rounds: number("rounds"),
    writes: number("writes"),
    minutes: number("minutes"),
    seconds: number("seconds"),
    warmUp: number("warm-up"),
    only: values.only?.split(","),
    rows: values.rows?.split(","),
    at: values.at,
    quick: values.quick,
    dir: values.dir,
    json: values.json,
    install: values.install,
    against: values.against,
    packed: values.packed,
    of: values.of,
    top: number("top"),
    thread: !values["no-thread"],
    again: values.again,
    from: values.from,
    help: values.help,
    args
  }
}

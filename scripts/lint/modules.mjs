// The allowed imports between modules. A module may import those to its left, and returns results as data.
//
//   domain → formats → ports → store → raft → node → replicas → service → DistKvLayer
//                                       requests → recipes ↗
//
// The modules of `redis` and `server` have the orders `redisOrder` and `serverOrder`.
//
// A module is a folder or a file at the top of a package's `src`, or one of `nestedModules`.
import { dirname, join, posix, sep } from "node:path"

const vocabulary = ["core/domain", "core/DistKvError"]
const values = [...vocabulary, "core/formats", "core/ports"]
const contracts = [
  ...values,
  "core/DistKvStatus",
  "core/Txn",
  "core/DistKvWatch",
  "core/DistKv",
  "core/DistKvLeases",
  "core/DistKvRecipes",
  "core/DirectCalls",
  "core/RangeCopy",
  "core/ExpectClose",
  "core/SettlingScheduler",
  "core/Spans",
  "core/TimeSkips",
  "core/Setting",
  "core/UnknownOptions",
  "core/DistKvSettings"
]
const replica = [...contracts, "core/store", "core/raft/rules", "core/raft"]
const machinery = [...replica, "core/node", "core/replicas", "core/requests", "core/recipes", "core/service"]
const core = [
  ...machinery,
  "core/collections",
  "core/transactions",
  "core/NamedSettings",
  "core/DistKvConfig",
  "core/DistKvLayer"
]
/** What a client may load: neither Raft nor the store. */
const forClients = [...contracts, "core/requests", "core/recipes", "core/collections", "core/transactions"]
const jobs = ["@distkv/jobs", "@distkv/jobs/internal"]
const exploration = ["@distkv/simulator/internal/contract", "@distkv/simulator/internal/explore"]
const jobReports = "@distkv/jobs/internal/reports"

/**
 * Gives the modules of a package an order, in which each may import those before it, and all may import `others`.
 * @param {string} name
 * @param {ReadonlyArray<string>} modules
 * @param {ReadonlyArray<string>} others
 */
const inOrder = (name, modules, others) => {
  const all = modules.map((module) => `${name}/${module}`)
  return Object.fromEntries(all.map((module, i) => [module, [...all.slice(0, i), ...others]]))
}

const redisOrder = [
  "protocol",
  "keyspace",
  "scripting",
  "state",
  "commands",
  "inspection",
  "copy",
  "engine",
  "forwarding",
  "connections",
  "execution",
  "replication",
  "RedisReplica",
  "internal",
  "testing"
]

const serverOrder = [
  "CallerSpans",
  "access",
  "bucket",
  "backup",
  "options",
  "frames",
  "http",
  "etcd",
  "HttpServer",
  "redis",
  "local",
  "mounted",
  "plan",
  "assembly",
  "thread",
  "starting",
  "ServerLayer",
  "composed",
  "cli",
  "main",
  "index",
  "internal"
]

/**
 * The allowed imports of each module. Other packages are named by their entry points.
 * @type {Record<string, ReadonlyArray<string>>}
 */
export const arrows = {
  "core/domain": vocabulary,
  "core/DistKvError": vocabulary,
  "core/formats": vocabulary,
  "core/ports": [...vocabulary, "core/formats"],
  "core/Txn": [...vocabulary, "core/DistKv"],
  "core/DistKv": [
    ...vocabulary,
    "core/DistKvStatus",
    "core/DistKvWatch",
    "core/DistKvLeases",
    "core/DistKvRecipes",
    "core/Txn"
  ],
  "core/DistKvLeases": [...vocabulary, "core/DistKv"],
  "core/DistKvRecipes": [...vocabulary, "core/Txn"],
  "core/requests": contracts,
  "core/recipes": [...contracts, "core/requests"],
  "core/collections": [...contracts, "core/requests", "core/recipes"],
  "core/transactions": [...contracts, "core/requests", "core/recipes", "core/collections"],
  "core/DistKvStatus": vocabulary,
  "core/DistKvWatch": vocabulary,
  "core/DirectCalls": [...vocabulary, "core/DistKv", "core/Txn"],
  "core/RangeCopy": [...vocabulary, "core/DistKv"],
  "core/ExpectClose": [],
  "core/SettlingScheduler": [],
  "core/Spans": [],
  "core/TimeSkips": vocabulary,
  "core/Setting": vocabulary,
  "core/UnknownOptions": vocabulary,
  "core/DistKvSettings": [...vocabulary, "core/Setting"],
  "core/NamedSettings": vocabulary,
  "core/DistKvConfig": [...contracts, "core/node", "core/NamedSettings"],
  "core/store": values,
  "core/raft/rules": vocabulary,
  "core/raft": [...contracts, "core/store", "core/raft/rules"],
  "core/node": replica,
  "core/replicas": [...replica, "core/node"],
  "core/service": machinery,
  "core/DistKvLayer": [...machinery, "core/DistKvConfig"],
  "core/index": core,
  "core/contract": forClients,
  "core/internal": core,
  "core/internal/jobs": forClients,
  jobs: ["@distkv/core/internal/contract", "@distkv/core/internal/jobs"],
  backup: ["@distkv/core", "@distkv/core/internal/backup"],
  simulator: ["@distkv/core", "@distkv/core/internal/simulator", "@distkv/backup/internal/testing"],
  files: [],
  "transport-ssh": [
    "@distkv/core",
    "@distkv/core/internal",
    "@distkv/files",
    "@distkv/files/internal",
    "@distkv/files/text"
  ],
  "storage-lmdb": ["@distkv/core", "@distkv/core/internal", "@distkv/files", "@distkv/files/internal"],
  client: ["@distkv/core/internal/contract", "@distkv/files/text", ...jobs],
  effect: ["@distkv/core", "@distkv/core/internal", ...jobs, jobReports],
  ...inOrder("redis", redisOrder, ["@distkv/core", "@distkv/core/internal"]),
  ...inOrder("server", serverOrder, [
    ...jobs,
    jobReports,
    "@distkv/backup/internal",
    "@distkv/redis/internal",
    "@distkv/core",
    "@distkv/core/internal",
    "@distkv/core/internal/contract",
    "@distkv/effect/internal",
    "@distkv/files",
    "@distkv/files/internal",
    "@distkv/files/text",
    "@distkv/transport-ssh",
    "@distkv/transport-ssh/internal",
    "@distkv/storage-lmdb",
    "@distkv/storage-lmdb/internal",
    "@distkv/client",
    "@distkv/client/api",
    "@distkv/client/internal"
  ]),
  promises: [
    ...exploration,
    ...jobs,
    "@distkv/core",
    "@distkv/core/internal",
    "@distkv/core/internal/commits",
    "@distkv/core/internal/contract",
    "@distkv/client",
    "@distkv/client/internal",
    "@distkv/redis/internal/testing",
    "@distkv/server",
    "@distkv/server/internal",
    "@distkv/transport-ssh"
  ],
  // The entry points of the package that users install, which contains all others.
  distkv: [
    "@distkv/core",
    "@distkv/jobs",
    "@distkv/simulator",
    "@distkv/effect",
    "@distkv/promises",
    "@distkv/promises/adapters",
    "@distkv/promises/register",
    "@distkv/promises/testing",
    "@distkv/transport-ssh",
    "@distkv/storage-lmdb",
    "@distkv/server",
    "@distkv/server/backup",
    "@distkv/server/internal/layer",
    "@distkv/client",
    "@distkv/client/api"
  ]
}

/**
 * Modules from which only types may be imported: `store` needs only the data types of the ports.
 * @type {Record<string, ReadonlyArray<string>>}
 */
export const typesOnly = { "core/store": ["core/ports"] }

/** No module lists these, so only code that is never published may import them. */
export const testEntryPoints = ["@distkv/simulator/internal", "@distkv/simulator/internal/calls", "@distkv/harness"]
export const entryPoints = [
  "@distkv/backup/internal",
  "@distkv/backup/internal/testing",
  "@distkv/core",
  "@distkv/core/internal",
  "@distkv/core/internal/backup",
  "@distkv/core/internal/commits",
  "@distkv/core/internal/contract",
  "@distkv/core/internal/jobs",
  "@distkv/core/internal/simulator",
  ...jobs,
  jobReports,
  "@distkv/simulator",
  "@distkv/effect",
  "@distkv/effect/internal",
  "@distkv/files",
  "@distkv/files/internal",
  "@distkv/files/text",
  "@distkv/promises",
  "@distkv/promises/adapters",
  "@distkv/promises/register",
  "@distkv/promises/testing",
  ...exploration,
  "@distkv/redis/internal",
  "@distkv/redis/internal/testing",
  "@distkv/transport-ssh",
  "@distkv/transport-ssh/internal",
  "@distkv/storage-lmdb",
  "@distkv/storage-lmdb/internal",
  "@distkv/client",
  "@distkv/client/api",
  "@distkv/client/internal",
  "@distkv/server",
  "@distkv/server/backup",
  "@distkv/server/internal/layer",
  "@distkv/server/internal"
]

const nestedModules = ["raft/rules", "internal/jobs"]

/**
 * Returns a file's package (null outside `packages`), its top folder there (`src`, `test`, …) and its module.
 * @param {string} root
 * @param {string} file
 */
export const locateFile = (root, file) => {
  const path = (file.startsWith(root) ? file.slice(root.length + 1) : file).split(sep).join("/")
  const [top, name = "", folder = "", first = "", ...rest] = path.split("/")
  if (top !== "packages") return { path, package: null, folder: top ?? "", module: top ?? "" }
  const nested = `${first}/${rest[0]}`.replace(/\.ts$/, "")
  const inner = nestedModules.includes(nested) ? nested : first.replace(/\.ts$/, "")
  return { path, package: name, folder, module: name in arrows ? name : `${name}/${inner}` }
}

/**
 * The file that a relative import refers to.
 * @param {string} file
 * @param {string} specifier
 */
export const target = (file, specifier) => join(dirname(file), specifier.split(posix.sep).join(sep))

// Which module of the repository may import which: the arrows point one way, answers come back as data.
//
//   domain → formats → ports → store → raft → node → service → DistKvLayer → server
//                            requests → recipes ↗
//
// A module is a folder or a file at the top of a package's `src`, and `raft/rules`.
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
  "core/Spans",
  "core/Setting",
  "core/DistKvSettings"
]
const replica = [...contracts, "core/store", "core/raft/rules", "core/raft"]
const machinery = [...replica, "core/node", "core/requests", "core/recipes", "core/service"]
const core = [...machinery, "core/NamedSettings", "core/DistKvConfig", "core/DistKvLayer"]

/**
 * What each module may import beside itself. What stands for a package is its only door.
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
  "core/DistKvStatus": vocabulary,
  "core/DistKvWatch": vocabulary,
  "core/DirectCalls": [...vocabulary, "core/DistKv", "core/Txn"],
  "core/RangeCopy": [...vocabulary, "core/DistKv"],
  "core/Spans": [],
  "core/Setting": vocabulary,
  "core/DistKvSettings": [...vocabulary, "core/Setting"],
  "core/NamedSettings": vocabulary,
  "core/DistKvConfig": [...contracts, "core/NamedSettings"],
  "core/store": values,
  "core/raft/rules": vocabulary,
  "core/raft": [...contracts, "core/store", "core/raft/rules"],
  "core/node": replica,
  "core/service": machinery,
  "core/DistKvLayer": [...machinery, "core/DistKvConfig"],
  "core/index": [...core, "core/deprecated"],
  "core/deprecated": ["core/internal"],
  "core/contract": [...contracts, "core/requests", "core/recipes"],
  "core/internal": core,
  "core/testing": core,
  files: [],
  "transport-ssh": ["@distkv/core", "@distkv/core/internal", "@distkv/files"],
  "storage-lmdb": ["@distkv/core", "@distkv/core/internal", "@distkv/files"],
  client: ["@distkv/core", "@distkv/core/internal", "@distkv/core/internal/contract"],
  effect: ["@distkv/core", "@distkv/core/internal"],
  server: [
    "@distkv/core",
    "@distkv/core/internal",
    "@distkv/files",
    "@distkv/transport-ssh",
    "@distkv/transport-ssh/internal",
    "@distkv/transport-ssh/settings",
    "@distkv/storage-lmdb",
    "@distkv/storage-lmdb/internal",
    "@distkv/storage-lmdb/settings",
    "@distkv/client",
    "@distkv/client/api",
    "@distkv/client/connections",
    "@distkv/client/contract",
    "@distkv/client/internal",
    "@distkv/client/store-copy"
  ],
  // The entry points of the package that users install, which has all that is published.
  distkv: [
    "@distkv/core",
    "@distkv/core/testing",
    "@distkv/effect",
    "@distkv/transport-ssh",
    "@distkv/storage-lmdb",
    "@distkv/server",
    "@distkv/server/client"
  ]
}

/**
 * Of these, only types: `store` knows what the data behind a port looks like, and nothing else.
 * @type {Record<string, ReadonlyArray<string>>}
 */
export const typesOnly = { "core/store": ["core/ports"] }

/** Only code that is never published may import these. */
export const doorsForTests = ["@distkv/core/testing", "@distkv/core/internal/testing", "@distkv/harness"]
export const doors = [
  "@distkv/core",
  "@distkv/core/internal",
  "@distkv/core/internal/contract",
  "@distkv/effect",
  "@distkv/files",
  "@distkv/transport-ssh",
  "@distkv/transport-ssh/internal",
  "@distkv/transport-ssh/settings",
  "@distkv/storage-lmdb",
  "@distkv/storage-lmdb/internal",
  "@distkv/storage-lmdb/settings",
  "@distkv/client",
  "@distkv/client/api",
  "@distkv/client/connections",
  "@distkv/client/contract",
  "@distkv/client/internal",
  "@distkv/client/store-copy",
  "@distkv/server",
  "@distkv/server/client"
]

/**
 * Where a file stands: its package, or null outside `packages`; its folder there (`src`, `test`, …); its module.
 * @param {string} root
 * @param {string} file
 */
export const placeOf = (root, file) => {
  const path = (file.startsWith(root) ? file.slice(root.length + 1) : file).split(sep).join("/")
  const [top, name = "", folder = "", first = "", ...rest] = path.split("/")
  if (top !== "packages") return { path, package: null, folder: top ?? "", module: top ?? "" }
  const isRules = first === "raft" && rest[0] === "rules"
  const inner = isRules ? "raft/rules" : rest.length === 0 ? first.replace(/\.ts$/, "") : first
  return { path, package: name, folder, module: name === "core" ? `core/${inner}` : name }
}

/**
 * The file that a relative import leads to.
 * @param {string} file
 * @param {string} specifier
 */
export const target = (file, specifier) => join(dirname(file), specifier.split(posix.sep).join(sep))

/** The options that all commands share, and the setup of a run. */
import { tmpdir } from "node:os"
import { parseArgs, type ParseArgsOptionsConfig } from "node:util"
import { canUseNamespaces } from "../network/Namespaces.ts"
import type { NetworkKind } from "../network/Network.ts"
import { makeDirectory, removeLeftovers } from "./Resources.ts"

const common = {
  nodes: { type: "string", default: "3" },
  network: { type: "string" },
  seed: { type: "string" },
  dir: { type: "string", default: tmpdir() },
  "election-timeout": { type: "string", default: "300" },
  keep: { type: "boolean", default: false }
} as const satisfies ParseArgsOptionsConfig

export const commonHelp = `  --nodes N              default 3
  --network KIND         namespaces (needs root; the default if available) or proxy
  --election-timeout MS  default 300; the heartbeat is a fifth of it
  --seed N               the seed of all random choices; printed at the start
  --dir DIR              the parent of the data directories (default: the system's temporary directory)
  --keep                 keep the data and the logs of the nodes (they are always kept after a failure)
`

export interface RunConfig {
  readonly directory: string
  readonly nodes: number
  readonly network: NetworkKind
  readonly seed: number
  readonly electionTimeoutMs: number
  readonly heartbeatMs: number
  /** Keeps the directory when the run ends. */
  readonly keep: () => void
}

/** The command line is invalid. */
export class UsageError extends Error {}

export const parsePositive = (text: string | undefined, name: string): number => {
  const value = Number(text)
  if (text === undefined || !(value > 0)) throw new UsageError(`--${name} must be a positive number`)
  return value
}

/** Parses only these options. For `--help`, prints `help` and returns undefined. */
export const readOwnOptions = <O extends ParseArgsOptionsConfig>(
  args: ReadonlyArray<string>,
  options: O,
  help: string
) => {
  if (args.includes("--help")) {
    console.log(help)
    return undefined
  }
  try {
    return parseArgs({ args: [...args], options }).values
  } catch (error) {
    throw new UsageError(`${error instanceof Error ? error.message : String(error)}\n\n${help}`)
  }
}

/** The same with the common options too. */
export const readOptions = <O extends ParseArgsOptionsConfig>(args: ReadonlyArray<string>, more: O, help: string) =>
  readOwnOptions(args, { ...common, ...more }, help)

/** Removes the leftovers of killed runs, and creates the directory of this one. */
export const prepareRun = (values: {
  readonly nodes?: unknown
  readonly network?: unknown
  readonly seed?: string | boolean | undefined
  readonly dir?: unknown
  readonly "election-timeout"?: unknown
  readonly keep?: unknown
}): RunConfig => {
  const parent = String(values.dir)
  removeLeftovers(parent)
  let kept = values.keep === true
  const electionTimeoutMs = parsePositive(String(values["election-timeout"]), "election-timeout")
  const { network = canUseNamespaces() ? "namespaces" : "proxy" } = values
  if (network !== "namespaces" && network !== "proxy") throw new UsageError("--network must be namespaces or proxy")
  const seed = values.seed === undefined
    ? Math.floor(Math.random() * 2 ** 31)
    : parsePositive(String(values.seed), "seed")
  const config: RunConfig = {
    directory: makeDirectory(parent, () => kept),
    nodes: parsePositive(String(values.nodes), "nodes"),
    network,
    seed,
    electionTimeoutMs,
    heartbeatMs: electionTimeoutMs / 5,
    keep: () => {
      if (!kept) console.log(`the data and logs are kept in ${config.directory}`)
      kept = true
    }
  }
  console.log(`seed ${seed}, ${config.nodes} nodes, network: ${network}, T = ${electionTimeoutMs} ms`)
  return config
}

/** Starts nodes as processes, and waits for their ready files. */
import { type ChildProcess, execFileSync } from "node:child_process"
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { programIn, repository } from "./Checkout.ts"
import { type Command, isAlive, start, type StartOptions } from "./Processes.ts"
import { until, Violation } from "./Waiting.ts"

/** The `distkv` program of this checkout. */
export const programFile: string = programIn(repository)

/** Bundles the current sources. `programFile` then runs the bundle, as it does for users, and starts much faster. */
export const bundleProgram = (): void => {
  execFileSync(process.execPath, [join(repository, "scripts", "bundle.mjs")], { stdio: ["ignore", 2, 2] })
}

/** The V8 options of `distkv start`. A process with an IPC channel cannot restart itself, so it needs them passed. */
export const heapFlags: ReadonlyArray<string> = [
  "--max-semi-space-size=16",
  "--initial-old-space-size=128",
  "--v8-pool-size=1",
  "--no-allocation-site-pretenuring"
]

/** The content of a ready file. */
export interface Ready {
  readonly nodeId: string
  readonly pid: number
  /** `host:port`. */
  readonly raft: string
  /** A URL. */
  readonly http: string
}

export const readReadyFile = (file: string): Ready => {
  const text = readFileSync(file, "utf8")
  const ready: Ready = JSON.parse(text)
  if (Number.isInteger(ready.pid) && [ready.nodeId, ready.raft, ready.http].every((one) => typeof one === "string")) {
    return ready
  }
  throw new Violation(`the ready file ${file} is incomplete: ${text}`)
}

/** Removes the ready file of an earlier start, and returns the arguments of `distkv` that start a node. */
export const prepareStart = (
  dataDir: string,
  readyFile: string,
  flags: ReadonlyArray<string>
): ReadonlyArray<string> => {
  rmSync(readyFile, { force: true })
  return ["start", "--data-dir", dataDir, "--ready-file", readyFile, ...flags]
}

/** A node's process, however it was started. */
export interface StartingNode {
  readonly name: string
  readonly readyFile: string
  /** The exit status or signal; undefined while the process runs. */
  readonly exit: () => number | string | undefined
  readonly output: () => string
}

/** Waits until the node listens. Fails with the end of the node's output if it exits or takes too long. */
export const waitUntilListening = async (
  { exit, name, output, readyFile }: StartingNode,
  limitMs: number
): Promise<Ready> => {
  try {
    return await until(`${name} listens`, limitMs, () => {
      if (existsSync(readyFile)) return readReadyFile(readyFile)
      if (exit() !== undefined) throw new Violation(`${name} ended with ${exit()}`)
      return undefined
    })
  } catch (error) {
    if (!(error instanceof Violation)) throw error
    throw new Violation(`${error.message}; its output ends with:\n${output().slice(-4000)}`, { cause: error.cause })
  }
}

export interface NodeOptions extends StartOptions {
  /** The node's log and ready file are put beside this directory. */
  readonly dataDir: string
  /** The other flags of `distkv start`. */
  readonly flags: ReadonlyArray<string>
  /** The command that stands for `distkv`. Default: this checkout's program. */
  readonly program?: Command | undefined
  /** With this command, the node is started by `distkv run`. */
  readonly runs?: Command | undefined
}

export interface SpawnedNode {
  readonly child: ChildProcess
  readonly listening: (limitMs: number) => Promise<Ready>
}

export const logFileFor = (dataDir: string): string => `${dataDir}.log`

/** Starts a node without waiting for it. */
export const spawnNode = (options: NodeOptions): SpawnedNode => {
  const { dataDir, flags, program = [process.execPath, programFile] } = options
  const readyFile = `${dataDir}.ready.json`
  const startArgs = prepareStart(dataDir, readyFile, flags)
  const args = options.runs === undefined ? startArgs : ["run", ...startArgs.slice(1), "--", ...options.runs]
  const child = start([...program, ...args], logFileFor(dataDir), options)
  const node: StartingNode = {
    name: dataDir,
    readyFile,
    exit: () => isAlive(child) ? undefined : child.exitCode ?? child.signalCode ?? "a failure to start",
    output: () => readFileSync(logFileFor(dataDir), "utf8")
  }
  return { child, listening: (limitMs) => waitUntilListening(node, limitMs) }
}

export interface RunningNode extends Ready {
  readonly child: ChildProcess
}

/** Starts a node and waits until it listens. */
export const launchNode = async (options: NodeOptions, limitMs: number): Promise<RunningNode> => {
  const { child, listening } = spawnNode(options)
  return { ...await listening(limitMs), child }
}

/** Lets the nodes in these data directories accept each other. Each must have its key already. */
export const shareKeys = (dataDirs: ReadonlyArray<string>): void => {
  const keys = dataDirs.map((dataDir) => readFileSync(join(dataDir, "id_ed25519.pub"), "utf8")).join("")
  for (const dataDir of dataDirs) writeFileSync(join(dataDir, "authorized.keys"), keys, { mode: 0o600 })
}

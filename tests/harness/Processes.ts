/** Child processes that never outlive this one. */
import { type ChildProcess, spawn, type SpawnOptions } from "node:child_process"
import { once } from "node:events"
import { closeSync, openSync, readFileSync } from "node:fs"
import { atExit } from "./Cleanup.ts"

/** A command with its arguments. */
export type Command = readonly [name: string, ...args: ReadonlyArray<string>]

const running = new Set<ChildProcess>()

/** Starts a process, and kills it when this one exits. */
export const spawnChild = ([name, ...args]: Command, options: SpawnOptions): ChildProcess => {
  const child = spawn(name, args, options)
  const kill = atExit(() => {
    if (running.delete(child) && child.pid !== undefined) child.kill("SIGKILL")
  })
  running.add(child)
  child.once("exit", kill)
  return child
}

export interface StartOptions {
  readonly cwd?: string
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>> | undefined
  /** Opens an IPC channel, by which a node notices that this process was killed, and exits. Default: true. */
  readonly ipc?: boolean | undefined
}

/** Starts a process that appends its output to the file `log`. */
export const start = (command: Command, log: string, { cwd, env, ipc = true }: StartOptions = {}): ChildProcess => {
  const out = openSync(log, "a")
  const child = spawnChild(command, {
    cwd,
    stdio: ipc ? ["ignore", out, out, "ipc"] : ["ignore", out, out],
    env: { ...process.env, ...env }
  })
  closeSync(out)
  // Callers see a failed start through `pidOf` or `isAlive`. A message to a process that was just killed fails too.
  return child.on("error", () => undefined)
}

export const pidOf = (child: ChildProcess): number => {
  if (child.pid === undefined) throw new Error(`${child.spawnfile} could not be started`)
  return child.pid
}

export const isAlive = (child: ChildProcess): boolean =>
  child.pid !== undefined && child.exitCode === null && child.signalCode === null

/** Sends a signal and waits until the process has exited. SIGKILL also ends a suspended process. */
export const end = async (child: ChildProcess, signal: NodeJS.Signals = "SIGKILL"): Promise<void> => {
  if (!isAlive(child)) return
  const exited = once(child, "exit")
  child.kill(signal)
  await exited
}

/** Kills all processes that were started through this module. */
export const endAll = async (): Promise<void> => {
  await Promise.all([...running].map((child) => end(child)))
}

/** Runs a command and returns its standard output. Fails unless it exits with status 0. */
export const readOutput = async (
  command: Command,
  options: SpawnOptions = {}
): Promise<string> => {
  const child = spawnChild(command, { ...options, stdio: ["ignore", "pipe", "pipe"] })
  let stdout = ""
  let stderr = ""
  child.stdout?.setEncoding("utf8").on("data", (text: string) => stdout += text)
  child.stderr?.setEncoding("utf8").on("data", (text: string) => stderr += text)
  const [code]: Array<unknown> = await once(child, "close")
  if (code !== 0) throw new Error(`${command[0]} exited with ${String(code)}: ${stderr.trim() || stdout.trim()}`)
  return stdout
}

/** In bytes. */
export interface Memory {
  readonly resident: number
  /** The resident memory that no file backs. It leaves out LMDB's pages, which the kernel can reclaim. */
  readonly anonymous: number
}

/** Reads the memory use of a process on Linux. The figures are NaN if it has exited. */
export const readMemory = (pid: number): Memory => {
  let status = ""
  try {
    status = readFileSync(`/proc/${pid}/status`, "utf8")
  } catch (error) {
    if (!["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error
  }
  const bytes = (field: string): number => 1024 * Number(new RegExp(`^${field}:\\s+(\\d+)`, "m").exec(status)?.[1])
  return { resident: bytes("VmRSS"), anonymous: bytes("RssAnon") }
}

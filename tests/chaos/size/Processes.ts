/** The running processes of a scenario, and what those in containers use. None of them may end by itself. */
import { cpuMicros, end, isAlive, pidOf, readMemory, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { readFileSync } from "node:fs"
import type { Commands } from "./programs/service.ts"

export interface Usage {
  cpuSeconds: number
  readBytes: number
  /** The most anonymous memory in each container. */
  readonly peakBytes: Map<string, number>
}

const measured = new Map<ChildProcess, { readonly name: string; cpuSeconds: number; readBytes: number }>()
const noUsage = (): Usage => ({ cpuSeconds: 0, readBytes: 0, peakBytes: new Map() })
let usage = noUsage()

const sampleMemory = (): void => {
  for (const [child, { name }] of measured) {
    usage.peakBytes.set(name, Math.max(usage.peakBytes.get(name) ?? 0, readMemory(pidOf(child)).anonymous || 0))
  }
}

const sampleCounters = (): void => {
  for (const [child, last] of measured) {
    const cpuSeconds = cpuMicros(pidOf(child)) / 1e6
    const readBytes = Number(/^read_bytes: (\d+)/m.exec(readFileSync(`/proc/${child.pid}/io`, "utf8"))![1])
    usage.cpuSeconds += cpuSeconds - last.cpuSeconds
    usage.readBytes += readBytes - last.readBytes
    Object.assign(last, { cpuSeconds, readBytes })
  }
}

setInterval(sampleMemory, 100).unref()
setInterval(sampleCounters, 1000).unref()

export const measure = (child: ChildProcess, name: string): void => {
  measured.set(child, { name, cpuSeconds: 0, readBytes: 0 })
  child.prependOnceListener("exit", () => measured.delete(child))
}

/** What the measured processes have used since the last call. One that has ended lacks up to its last second. */
export const takeUsage = (): Usage => {
  sampleMemory()
  sampleCounters()
  const taken = usage
  usage = noUsage()
  return taken
}

const failure = Promise.withResolvers<never>()

/** Rejects when a guarded process ends without a signal from this one. */
export const unexpectedEnd: Promise<never> = failure.promise

const describeEnd = ({ exitCode, signalCode }: ChildProcess, log: string): Violation => {
  const cause = signalCode === "SIGKILL" ? "SIGKILL, as when it is out of memory" : exitCode ?? signalCode
  return new Violation(`the process of ${log} has ended with ${cause}:\n${readFileSync(log, "utf8").slice(-1500)}`)
}

export const guard = (child: ChildProcess, log: string): ChildProcess =>
  child.once("exit", () => {
    if (!child.killed) failure.reject(describeEnd(child, log))
  })

export const awaitSuccess = async (child: ChildProcess, log: string): Promise<void> => {
  if (isAlive(child)) await once(child, "exit")
  if (child.exitCode !== 0) throw describeEnd(child, log)
}

export const stop = async (child: ChildProcess | undefined, signal?: NodeJS.Signals): Promise<void> => {
  if (child !== undefined) await end(child, signal)
}

/** Runs a command of `programs/service.ts`, which takes one at a time. */
export const ask = async <Name extends keyof Commands>(
  service: ChildProcess,
  name: Name,
  ...args: Parameters<Commands[Name]>
): Promise<Awaited<ReturnType<Commands[Name]>>> => {
  service.send([name, ...args])
  const [{ error, result }] = await once(service, "message")
  if (error !== undefined) throw new Violation(`${name} failed: ${error}`)
  return result
}

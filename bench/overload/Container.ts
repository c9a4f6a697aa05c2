/** Cgroups that limit a node's memory and processor time, as its container would. They need Linux and root. */
import { atExit, type Command } from "@distkv/harness"
import { randomUUID } from "node:crypto"
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs"
import { join } from "node:path"

export interface Container {
  /** A command that starts inside, as one must that sizes its heap by the limit. */
  readonly wrap: (command: Command) => Command
  readonly add: (pid: number) => void
  /** Null lifts the quota. */
  readonly limitCpu: (millicores: number | null) => void
  readonly remove: () => void
}

/** With a short period, a node is slow instead of pausing. */
const periodMicros = 20_000

/** A killed process takes a moment to leave its group, and a handler of `exit` cannot await that. */
const removeGroup = (group: string): void => {
  for (let i = 0; i < 250 && readFileSync(join(group, "cgroup.procs"), "utf8") !== ""; i++) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20)
  }
  rmdirSync(group)
}

export const makeContainer = (bytes: number): Container => {
  const [own, name] = [readFileSync("/proc/self/cgroup", "utf8"), `distkv-bench-${randomUUID()}`]
  const isLegacy = own.includes(":memory:")
  const locate = (controller: string): string => {
    const line = isLegacy ? new RegExp(`[:,]${controller}(?:,\\w+)*:(.*)`) : /^0::(.*)/m
    return join("/sys/fs/cgroup", isLegacy ? controller : "", line.exec(own)![1]!, name)
  }
  const [memory, cpu] = [locate("memory"), locate("cpu")]
  const removals = [...new Set([memory, cpu])].map((group) => {
    mkdirSync(group)
    return atExit(() => removeGroup(group))
  })
  writeFileSync(join(memory, isLegacy ? "memory.limit_in_bytes" : "memory.max"), String(bytes))
  if (isLegacy) writeFileSync(join(cpu, "cpu.cfs_period_us"), String(periodMicros))
  const members = [memory, cpu].map((group) => join(group, "cgroup.procs"))
  return {
    wrap: (command) => ["sh", "-c", 'echo $$ > "$0" && echo $$ > "$1" && shift && exec "$@"', ...members, ...command],
    add: (pid) => members.forEach((file) => writeFileSync(file, String(pid))),
    limitCpu: (millicores) => {
      const quota = millicores === null ? null : millicores * periodMicros / 1000
      if (isLegacy) writeFileSync(join(cpu, "cpu.cfs_quota_us"), String(quota ?? -1))
      else writeFileSync(join(cpu, "cpu.max"), `${quota ?? "max"} ${periodMicros}`)
    },
    remove: () => removals.forEach((remove) => remove())
  }
}

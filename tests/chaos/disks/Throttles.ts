/** Block devices of a scenario's own, and the kernel's limits on them and on a node's CPU time. */
import { atExit, pidOf, system } from "@distkv/harness"
import { existsSync, mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { ChaosNode } from "../cluster/ChaosNode.ts"

/** Mounts ext4 on a loop device, which the kernel removes with the sandbox. */
export const mountImage = (image: string, directory: string, mebibytes: number): void => {
  mkdirSync(directory, { recursive: true })
  system("mkfs.ext4", "-q", "-b", "4096", "-E", "lazy_journal_init=1", image, `${mebibytes}m`)
  system("mount", "-n", "-o", "loop,noinit_itable", image, directory)
  rmSync(image)
  rmdirSync(join(directory, "lost+found"))
}

/** Mounts a device whose blocks lie in a file system of their own, so that freezing that one stalls the device. */
export const mountDevice = (directory: string, mebibytes: number): void => {
  mountImage(`${directory}.image`, `${directory}.backing`, 2 * mebibytes)
  mountImage(join(`${directory}.backing`, "image"), directory, mebibytes)
}

/** The node's device completes no write until the returned function is called. */
export const stallDevice = ({ directory }: ChaosNode): () => void => freeze(`${directory}.backing`)

/** As for a snapshot of a volume. That also blocks the node's reads, because LMDB notes its readers in a file. */
export const freezeFiles = ({ directory }: ChaosNode): () => void => freeze(directory)

const freeze = (directory: string): () => void => {
  findDevice(directory)
  system("fsfreeze", "--freeze", directory)
  return atExit(() => void system("fsfreeze", "--unfreeze", directory))
}

/** The number of the loop device at `directory`. It throws for all others, which may belong to the machine. */
const findDevice = (directory: string): string => {
  const device = system("findmnt", "--noheadings", "--output", "MAJ:MIN", "--mountpoint", directory).trim()
  if (!device.startsWith("7:")) throw new Error(`${directory} is not on a loop device`)
  return device
}

type Limited = Pick<ChaosNode, "directory" | "process">
type Limit = readonly [file: string, text: string]

const hasLegacy = (controller: string): boolean => existsSync(`/sys/fs/cgroup/${controller}/cgroup.procs`)

/** Moves a running node into a new cgroup, of version 1 if the machine has that. The returned function undoes it. */
const limit = (
  node: Limited,
  controller: string,
  legacy: ReadonlyArray<Limit>,
  ...unified: Array<Limit>
): () => void => {
  const isLegacy = hasLegacy(controller)
  const limits = isLegacy ? legacy : unified
  const own = new RegExp(isLegacy ? `^\\d+:[^:]*\\b${controller}\\b[^:]*:(.*)$` : "^0::(.*)$", "m")
  const path = own.exec(readFileSync("/proc/self/cgroup", "utf8"))![1]!
  const parent = join("/sys/fs/cgroup", isLegacy ? controller : "", path)
  const group = join(parent, `distkv-${crypto.randomUUID()}`)
  mkdirSync(group)
  const undo = atExit(() => {
    for (const pid of readFileSync(join(group, "cgroup.procs"), "utf8").match(/\d+/g) ?? []) {
      writeFileSync(join(parent, "cgroup.procs"), pid)
    }
    rmdirSync(group)
  })
  for (const [file, text] of limits) writeFileSync(join(group, file), text)
  writeFileSync(join(group, "cgroup.procs"), String(pidOf(node.process!)))
  return undo
}

export const limitWrites = (node: ChaosNode, perSecond: number): () => void => {
  const device = findDevice(node.directory)
  const legacy: Limit = ["blkio.throttle.write_iops_device", `${device} ${perSecond}`]
  return limit(node, "blkio", [legacy], ["io.max", `${device} wiops=${perSecond}`])
}

/** Limits reads and writes, each to this rate. With version 2, the node would lose its memory limit by a move. */
export const limitOperations = (node: Limited, perSecond: number, memoryGroup: string): () => void => {
  const device = findDevice(node.directory)
  const legacy = ["read", "write"].map((way): Limit => [`blkio.throttle.${way}_iops_device`, `${device} ${perSecond}`])
  if (hasLegacy("blkio")) return limit(node, "blkio", legacy)
  const setRate = (rate: number | "max"): void =>
    writeFileSync(join(memoryGroup, "io.max"), `${device} riops=${rate} wiops=${rate}`)
  setRate(perSecond)
  return () => setRate("max")
}

export const limitCpu = (node: ChaosNode, cores: number): () => void =>
  limit(node, "cpu", [["cpu.cfs_quota_us", `${cores * 100_000}`]], ["cpu.max", `${cores * 100_000} 100000`])

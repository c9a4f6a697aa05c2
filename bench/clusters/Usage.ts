/** Processor time, disk and network use, as the kernel counts them. */
import { cpuMicros } from "@distkv/harness"
import { execFileSync } from "node:child_process"
import { lstatSync, readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import type { Cluster } from "../Contender.ts"

export const clusterCpuMicros = (cluster: Cluster): number =>
  cluster.processes().reduce((sum, { pid }) => sum + cpuMicros(pid), 0)

/**
 * The bytes written to a folder's volume since boot. The figure per process in `/proc` is too high: it counts a whole
 * folio of up to 2 MiB for each changed page, although only the page is written.
 */
export const bytesWritten = (folder: string): number => {
  const { dev } = statSync(folder)
  const [major, minor] = [(dev >> 8) & 0xfff, (dev & 0xff) | ((dev >> 12) & 0xfff00)]
  const rows = readFileSync("/proc/diskstats", "utf8").split("\n").map((line) => line.trim().split(/\s+/))
  const row = rows.find((fields) => Number(fields[0]) === major && Number(fields[1]) === minor)
  return 512 * Number(row?.[9] ?? Number.NaN)
}

/** The disk usage of a folder in bytes. Files that are removed meanwhile are ignored. */
export const diskUsage = (folder: string): number =>
  readdirSync(folder, { withFileTypes: true }).reduce((sum, entry) => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return sum + diskUsage(path)
    return sum + (lstatSync(path, { throwIfNoEntry: false })?.blocks ?? 0) * 512
  }, 0)

/** The acknowledged bytes in both directions of all local connections to or from these ports. */
export const wireBytes = (ports: ReadonlyArray<number>): number => {
  const lines = execFileSync("ss", ["-tniH"], { encoding: "utf8" }).split("\n")
  let sum = 0
  lines.forEach((line, i) => {
    const found = /^ESTAB\s+\d+\s+\d+\s+\S+:(\d+)\s+\S+:(\d+)/.exec(line)
    if (found === null || !ports.some((port) => port === Number(found[1]) || port === Number(found[2]))) return
    sum += Number(/bytes_acked:(\d+)/.exec(lines[i + 1] ?? "")?.[1] ?? 0)
  })
  return sum
}

const readPacketsBySocket = (pids: ReadonlyArray<number>): ReadonlyMap<string | undefined, number> =>
  new Map(
    execFileSync("ss", ["-tnipeOH"], { encoding: "utf8" }).split("\n")
      .filter((line) => pids.some((pid) => line.includes(`pid=${pid},`)))
      .map((line) => [/ino:\d+/.exec(line)?.[0], Number(/data_segs_out:(\d+)/.exec(line)?.[1] ?? 0)])
  )

/** The result counts the TCP packets with data that these processes have sent since, on connections that are open. */
export const startCountingPackets = (pids: ReadonlyArray<number>): () => number => {
  const before = readPacketsBySocket(pids)
  return () => [...readPacketsBySocket(pids)].reduce((sum, [socket, sent]) => sum + sent - (before.get(socket) ?? 0), 0)
}

/** The disk writes that the kernel has booked for these processes, which is what monitoring shows. */
export const countBookedBytes = (pids: ReadonlyArray<number>): number =>
  pids.reduce((sum, pid) => sum + Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]), 0)

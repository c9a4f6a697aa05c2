/** Watches the nodes' volumes, for evidence of what has happened on them while they were full. */
import { existsSync, readdirSync, readFileSync, statfsSync, statSync } from "node:fs"
import { join } from "node:path"
import type { ChaosNode } from "../cluster/ChaosNode.ts"

export const MiB: number = 1024 * 1024
const segmentBytes = 16 * MiB

export const readFreeBytes = ({ directory }: ChaosNode): number => {
  const { bavail, bsize } = statfsSync(directory)
  return bavail * bsize
}

export class Volumes {
  leastFreeBytes: number = Number.POSITIVE_INFINITY
  /** How often a segment was seen to have grown beyond its normal size on a full volume. */
  growthsWhenFull = 0
  private readonly nodes: ReadonlyArray<ChaosNode>
  /** A volume is full if another segment would not fit above its reserve. */
  private readonly fullBytes: number
  private readonly sizes = new Map<string, number>()

  constructor(nodes: ReadonlyArray<ChaosNode>, reserveBytes: number) {
    this.nodes = nodes
    this.fullBytes = reserveBytes + segmentBytes
    setInterval(() => nodes.forEach((node) => this.sample(node)), 20)
  }

  /** The batches that `commit-probe.mjs` has reported on a full volume. */
  countThreadCommitsWhenFull(): number {
    return this.nodes.filter(({ log }) => existsSync(log))
      .flatMap(({ log }) => [...readFileSync(log, "utf8").matchAll(/^probe: .* with (\d+) bytes free$/gm)])
      .filter(([, free]) => Number(free) < this.fullBytes).length
  }

  private sample(node: ChaosNode): void {
    const log = join(node.directory, "log")
    if (!existsSync(log)) return
    const free = readFreeBytes(node)
    this.leastFreeBytes = Math.min(this.leastFreeBytes, free)
    for (const file of readdirSync(log).filter((name) => /^\d+\./.test(name)).map((name) => join(log, name))) {
      const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0
      if (size <= (this.sizes.get(file) ?? segmentBytes)) continue
      this.sizes.set(file, size)
      if (free < this.fullBytes) this.growthsWhenFull++
    }
  }
}

/** A replica of `programs/memory.mjs` in a memory cgroup of its own. */
import { type Command, drawPort, pidOf, readMemory, until } from "@distkv/harness"
import { readdirSync, readFileSync, statSync } from "node:fs"
import { join } from "node:path"
import { limitMemory } from "./Cgroups.ts"
import { Replica, stallMs } from "./Replicas.ts"

export const MiB: number = 2 ** 20

export interface Limits {
  /** Without it, the replica has no cgroup. */
  readonly containerMiB?: number
  /** The limit is on the cgroup above the replica's own. */
  readonly isInherited?: boolean
  /** For `ulimit -n`. */
  readonly descriptors?: number
  /** For `--max-old-space-size`. */
  readonly heapMiB?: number
}

/** What the program's route answers. */
export interface Description {
  readonly isOwner: boolean
  readonly term: number
  readonly isWritingImage: boolean
  readonly keys: number | null
  readonly usedMemory: number | null
  readonly maxMemory: number
  readonly problem: string | null
}

export class Container {
  readonly replica: Replica
  /** The most memory that no file backs, without that of the service, since the last `takePeakMiB`. */
  #peakBytes = 0
  readonly #heldBytes: number

  private constructor(replica: Replica, heldBytes: number) {
    this.replica = replica
    this.#heldBytes = heldBytes
    setInterval(() => this.#peakBytes = Math.max(this.#peakBytes, this.readBytes() || 0), 50).unref()
  }

  /** The service holds a tenth of the container. */
  static async create(project: string, name: string, limits: Limits, env: Record<string, string>): Promise<Container> {
    const { containerMiB, descriptors, heapMiB, isInherited } = limits
    const heldBytes = Math.round((containerMiB ?? 0) * MiB / 10)
    const flags = heapMiB === undefined ? [] : [`--max-old-space-size=${heapMiB}`]
    const draw = async (): Promise<string> => String(await drawPort())
    const ports = { PORT: await draw(), REDIS_PORT: await draw(), DASHBOARD_PORT: await draw() }
    const variables = { ...env, ...ports, HELD_BYTES: String(heldBytes), CONTAINER_MIB: String(containerMiB ?? 0) }
    const program: Command = [process.execPath, ...flags, "memory.mjs"]
    const limited: Command = descriptors === undefined ? program : ["prlimit", `--nofile=${descriptors}`, ...program]
    const command = limitMemory(name, containerMiB, limited, isInherited)
    return new Container(new Replica(name, project, "", variables, command), heldBytes)
  }

  get port(): number {
    return Number(new URL(this.replica.redisUrl).port)
  }

  async start(): Promise<void> {
    await this.replica.start()
    await until(`${this.replica.name} opens its store`, 5 * stallMs, () => this.describe(), 200)
  }

  async describe(): Promise<Description> {
    this.replica.checkAlive()
    const response = await fetch(this.replica.url, { signal: AbortSignal.timeout(stallMs) })
    return await response.json() as Description
  }

  /** Makes the service fill its container, or use up its file descriptors. */
  async tell(order: `fill?percent=${number}` | "take-descriptors"): Promise<void> {
    await (await fetch(`${this.replica.url}/${order}`, { signal: AbortSignal.timeout(stallMs) })).text()
  }

  async awaitKeys(keys: number): Promise<void> {
    const hasKeys = async () => (await this.describe()).keys === keys || undefined
    await until(`${this.replica.name} has loaded ${keys} keys`, 5 * stallMs, hasKeys, 200)
  }

  readBytes(): number {
    const { child } = this.replica
    return child === null ? 0 : readMemory(pidOf(child)).anonymous - this.#heldBytes
  }

  readCpuSeconds(): number {
    const fields = readFileSync(`/proc/${pidOf(this.replica.child!)}/stat`, "utf8").split(") ")[1]!.split(" ")
    return (Number(fields[11]) + Number(fields[12])) / 100
  }

  readDiskMiB(): number {
    const { dataDir } = this.replica
    const blocksOf = (file: string): number => statSync(join(dataDir, file), { throwIfNoEntry: false })?.blocks ?? 0
    const files = readdirSync(dataDir, { recursive: true, encoding: "utf8" })
    return files.reduce((sum, file) => sum + blocksOf(file), 0) * 512 / MiB
  }

  takePeakMiB(): number {
    const peak = this.#peakBytes / MiB
    this.#peakBytes = 0
    return peak
  }
}

/** Three replicas and their jobs under `distkv run`, each from any installed version. */
import { drawPort, until, Violation } from "@distkv/harness"
import { mkdirSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { Replica, stallMs } from "../Replicas.ts"
import type { Recipe } from "../RunScenarios.ts"

type Variables = Readonly<Record<string, string>>

interface Member {
  readonly id: string
  readonly standing: string
  readonly address: string
}

const drawAddress = async (): Promise<string> => `127.0.0.1:${await drawPort()}`

export class Deployment {
  readonly replicas: Array<Replica> = []
  readonly #folder: string
  readonly #recipe: Recipe
  readonly #peers: ReadonlyArray<string>
  readonly #secret = crypto.randomUUID()

  private constructor(folder: string, recipe: Recipe, peers: ReadonlyArray<string>) {
    this.#folder = folder
    this.#recipe = recipe
    this.#peers = peers
  }

  static async make(folder: string, recipe: Recipe): Promise<Deployment> {
    mkdirSync(join(folder, "bucket"), { recursive: true })
    return new Deployment(folder, recipe, [await drawAddress(), await drawAddress(), await drawAddress()])
  }

  /** `project` has the version. With the bucket, a replica starts without its directory. */
  async startReplica(project: string, i: number, own: Variables = {}): Promise<void> {
    if (this.#recipe === "bucket") rmSync(join(this.#folder, `n${i}`), { recursive: true, force: true })
    this.replicas[i] = await this.#start(project, `n${i}`, { DISTKV_RAFT: this.#peers[i]!, ...own })
  }

  async startJob(project: string, name: string): Promise<Replica> {
    return await this.#start(project, name, { DISTKV_RAFT: await drawAddress(), DISTKV_VOTER: "false" })
  }

  /** Writes through this process, and counts the acknowledged writes of all that the store lacks. */
  async countLost({ name, url }: Replica): Promise<number> {
    const response = await fetch(`${url}/write`, { signal: AbortSignal.timeout(stallMs) })
    if (!response.ok) throw new Violation(`a write through ${name} has failed: ${await response.text()}`)
    const stored = new Set(await response.json() as ReadonlyArray<string>)
    return this.#read("acknowledged").trim().split("\n").filter((id) => !stored.has(id)).length
  }

  /** The jobs that are members, as this process knows them. */
  async listJobs(through: Replica): Promise<ReadonlyArray<Member>> {
    return (await this.#listMembers(through)).filter(({ address }) => !this.#peers.includes(address))
  }

  async awaitVoters(): Promise<void> {
    await until("three voters", stallMs, async () => {
      const members = await this.#listMembers(this.replicas[0]!)
      return members.filter(({ standing }) => standing === "voter").length === 3 || undefined
    }, 200)
  }

  get wasSealed(): boolean {
    return this.replicas.some(({ name }) => this.#read(`${name}.log`).includes("sealed the backup"))
  }

  async #listMembers({ storeUrl }: Replica): Promise<ReadonlyArray<Member>> {
    const response = await fetch(`${storeUrl}/v1/cluster`)
    return (await response.json() as { readonly members: ReadonlyArray<Member> }).members
  }

  #read(name: string): string {
    return readFileSync(join(this.#folder, name), "utf8")
  }

  async #start(project: string, name: string, own: Variables): Promise<Replica> {
    const [http, { href }] = [await drawPort(), pathToFileURL(join(this.#folder, "bucket"))]
    const env = {
      ...this.#recipe === "bucket" && { DISTKV_EPHEMERAL: "true", DISTKV_TAKEOVER_AFTER: "30s", DISTKV_BACKUP: href },
      DISTKV_PEERS: this.#peers.join(),
      DISTKV_SECRET: this.#secret,
      DISTKV_LOG_LEVEL: "info",
      DISTKV_DATA_DIR: name,
      DISTKV_REDIS: await drawAddress(),
      DISTKV_HTTP: `127.0.0.1:${http}`,
      DASHBOARD_PORT: String(http),
      PORT: String(await drawPort()),
      ACKNOWLEDGED: "acknowledged",
      NODE_COMPILE_CACHE: join(project, "compiled"),
      ...own
    }
    const [distkv, program] = [join(project, "node_modules", ".bin", "distkv"), join(project, "writer.mjs")]
    const replica = new Replica(name, this.#folder, "", env, [
      process.execPath,
      distkv,
      "run",
      "--",
      process.execPath,
      program
    ])
    await replica.start()
    return replica
  }
}

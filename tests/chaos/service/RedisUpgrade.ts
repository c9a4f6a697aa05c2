/** Redis' clients through an upgrade from a real release, a rollback, a second upgrade and its finish. */
import { checkOut, readOutput, until } from "@distkv/harness"
import { writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"
import { packCheckout } from "../client/Projects.ts"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { edit } from "./Programs.ts"
import { Load } from "./RedisLoad.ts"
import { Messages } from "./RedisMessages.ts"
import { scaleToZero, Service, source } from "./RedisScenarios.ts"
import { installService, stallMs } from "./Replicas.ts"

type Release = "0.5.0" | "0.6.0"
type Version = Release | "current"

const kills = 3

/** The replicas run in the project of the old release, and import the new one from its own `project`. */
const makeCurrentSource = (project: string): string => {
  const register = join(project, "register.mjs")
  writeFileSync(register, 'import "distkv/register"\n')
  return edit(source, "distkv/register", pathToFileURL(register).href)
}

export const installOldRelease = (project: string, oldRelease: Release, tarball: string | undefined): string => {
  const old = `${project}-${oldRelease}`
  installService(old, resolve(tarball ?? packCheckout(`${old}-packed`, checkOut(oldRelease).root)))
  return old
}

class Upgrade {
  readonly #service: Service
  readonly #load: Load
  readonly #messages: Messages
  /** The project with the version under test. */
  readonly #project: string
  readonly #oldRelease: Release
  readonly #currentSource: string
  readonly #versions: Array<Version>
  readonly #counts = { restarts: 0, ofOwners: 0, mixedHandOvers: 0, inFlight: 0 }

  constructor(service: Service, project: string, oldRelease: Release) {
    this.#service = service
    this.#project = project
    this.#load = new Load(service.urls)
    this.#messages = new Messages(service.urls)
    this.#versions = service.replicas.map(() => oldRelease)
    this.#oldRelease = oldRelease
    this.#currentSource = makeCurrentSource(project)
  }

  play(): Promise<ReadonlyArray<Figure>> {
    return Promise.race([this.#load.failure, this.#playSteps()])
  }

  async #playSteps(): Promise<ReadonlyArray<Figure>> {
    await Promise.all(this.#versions.map((_, i) => this.#messages.connect(i)))
    await this.#awaitProgress()
    await this.#moveAllTo("current")
    await this.#awaitWayBack(this.#oldRelease)
    await this.#moveAllTo(this.#oldRelease)
    await this.#moveAllTo("current")
    await this.#finish()
    for (let i = 0; i < kills; i++) await this.#killOwner()
    return await this.#audit()
  }

  /** Between two restarts, the restarted replica becomes the owner, and then the one that restarts next. */
  async #moveAllTo(version: Version): Promise<void> {
    const first = await this.#service.findOwner() + 1
    const order = this.#versions.map((_, i) => (first + i) % this.#versions.length)
    for (const [step, i] of order.entries()) {
      await this.#underJobs(() => this.#restart(i, version), i)
      const next = order[step + 1]
      if (next === undefined) return
      for (const owner of [i, next]) {
        await this.#underJobs(() => this.#makeOwner(owner))
        // Version 0.5.0 stores no replies, so a kill would close connections.
        if (this.#oldRelease === "0.5.0") continue
        await this.#killOwner()
        await this.#underJobs(() => this.#makeOwner(owner))
      }
    }
  }

  /** A null `release` means that no rollback is possible. */
  async #awaitWayBack(release: string | null): Promise<void> {
    for (const i of this.#versions.keys()) {
      await until(`n${i} names ${release} as its way back`, stallMs, async () => {
        const { upgrade } = JSON.parse(await this.#run(i, "upgrade", "--json"))
        return (upgrade?.rollbackTo ?? null) === release || undefined
      }, 500)
    }
  }

  async #finish(): Promise<void> {
    await this.#underJobs(async () => console.log((await this.#run(0, "upgrade", "--finish")).trim()))
    await this.#awaitWayBack(null)
  }

  async #killOwner(): Promise<void> {
    await this.#service.awaitVoters()
    const owner = await this.#service.findOwner()
    const isMixed = this.#versions.includes(this.#oldRelease)
    await this.#underJobs(async () => {
      await this.#messages.throughCrash(
        owner,
        this.#oldRelease === "0.5.0" ? "closed" : isMixed ? "either" : "kept",
        async () => {
          this.#counts.inFlight += this.#load.abandon(owner).others
          await this.#service.replicas[owner]!.kill()
        }
      )
      await this.#launch(owner)
    }, owner)
    console.log(`n${owner} was killed as the owner`)
  }

  async #audit(): Promise<ReadonlyArray<Figure>> {
    const { inFlight, mixedHandOvers, ofOwners, restarts } = this.#counts
    const service = this.#service
    const jobs = await service.auditJobs()
    const [client] = service.clients
    // BullMQ counts each run of the script that adds a job, also if the job has an id of its own.
    const additions = Number(await client!.get("bull:mails:id"))
    return [
      info("orderly restarts", restarts, ""),
      atLeast("those of the owner", ofOwners, 3, ""),
      info("hand-overs among mixed versions", mixedHandOvers, ""),
      atLeast("requests of survivors in flight at the kills", inFlight, kills, ""),
      ...this.#messages.figures,
      ...await this.#load.audit(client!),
      jobs,
      atMost("additions more or less than jobs", Math.abs(additions - service.added.length), 0, "")
    ]
  }

  async #restart(i: number, version: Version): Promise<void> {
    const replica = this.#service.replicas[i]!
    const isOwner = await this.#service.findOwner() === i
    this.#messages.disconnect(i)
    this.#load.abandon(i)
    await replica.stopForUpdate(0)
    this.#versions[i] = version
    replica.source = version === "current" ? this.#currentSource : source
    await this.#launch(i)
    this.#counts.restarts++
    this.#counts.ofOwners += Number(isOwner)
    console.log(`n${i}${isOwner ? ", the owner," : ""} was restarted: ${this.#versions.join(", ")}`)
  }

  async #launch(i: number): Promise<void> {
    await this.#service.launch(i)
    this.#load.connect(i)
    await this.#messages.connect(i)
  }

  /** A replica that has just come back may not have its vote yet, so the transfer is repeated. */
  async #makeOwner(i: number): Promise<void> {
    const { storeUrl } = this.#service.replicas[i]!
    const { nodeId } = await (await fetch(`${storeUrl}/v1/cluster`)).json() as { readonly nodeId: string }
    if (await this.#service.findOwner() !== i) this.#counts.mixedHandOvers++
    await until(`n${i} becomes the owner`, stallMs, async () => {
      if (await this.#service.findOwner() === i) return true
      await this.#run(i, "transfer", nodeId)
      return await this.#service.findOwner() === i || undefined
    }, 500)
    console.log(`  the owner is n${i}, with ${this.#versions[i]}`)
  }

  /** Adds jobs through the replicas that stay, until the step is over and each connection has made progress. */
  async #underJobs(step: () => Promise<void>, leaving?: number): Promise<void> {
    const service = this.#service
    let isOver = false
    const add = async (): Promise<void> => {
      for (; !isOver; await sleep(500)) await service.add(10, service.clients.filter((_, i) => i !== leaving))
    }
    await Promise.all([add(), step().then(() => this.#awaitProgress()).finally(() => isOver = true)])
  }

  async #awaitProgress(): Promise<void> {
    await Promise.all([this.#load.awaitProgress(), this.#messages.awaitProgress()])
  }

  #run(i: number, ...args: ReadonlyArray<string>): Promise<string> {
    const program = join(this.#project, "node_modules", ".bin", "distkv")
    return readOutput([process.execPath, program, ...args, "--endpoint", this.#service.replicas[i]!.storeUrl])
  }
}

/** Each replica also runs BullMQ, and counts with node-redis and ioredis. It ends if those notice anything. */
export const upgradeAndRollBack = async (
  project: string,
  from: Release,
  tarball?: string
): Promise<ReadonlyArray<Figure>> => {
  const variables = { COUNTS: "true", ...from === "0.6.0" && { DISTKV_REDIS_CLOSE_SUBSCRIBERS: "false" } }
  const service = await Service.start(installOldRelease(project, from, tarball), variables)
  return await new Upgrade(service, project, from).play()
}

/** Each version starts from the bucket that the other has written, with its keys and delayed jobs. */
export const rollBackFromBucket = (
  project: string,
  from: Release,
  tarball?: string
): Promise<ReadonlyArray<Figure>> => {
  const current = makeCurrentSource(project)
  return scaleToZero(installOldRelease(project, from, tarball), undefined, [current, source, current])
}

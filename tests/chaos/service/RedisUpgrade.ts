/** Redis' clients through an upgrade from a real release, a rollback, a second upgrade and its finish. */
import { readOutput, until } from "@distkv/harness"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"
import { packRelease } from "../client/Projects.ts"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { findWayBack, type History, lastRelease } from "../upgrades/Releases.ts"
import { edit } from "./Programs.ts"
import { Load } from "./RedisLoad.ts"
import { Messages } from "./RedisMessages.ts"
import { scaleToZero, Service, source } from "./RedisScenarios.ts"
import { installService, stallMs } from "./Replicas.ts"

/** A release, or the version under test. */
interface Version {
  readonly name: string
  /** The program of a replica that runs it. */
  readonly source: string
}

const kills = 3

/** The replicas run in the project of their first release, and import a later version from its own `project`. */
const makeSource = (project: string): string => {
  const register = join(project, "register.mjs")
  writeFileSync(register, 'import "distkv/register"\n')
  return edit(source, "distkv/register", pathToFileURL(register).href)
}

/** `releases` is a folder with their tarballs. */
export const installOldRelease = (project: string, release: string, releases: string | undefined): string => {
  const old = `${project}-${release}`
  installService(old, packRelease(`${old}-packed`, release, releases))
  return old
}

class Upgrade {
  readonly #service: Service
  readonly #load: Load
  readonly #messages: Messages
  /** The project with the version under test. */
  readonly #project: string
  readonly #old: Version
  readonly #current: Version
  readonly #versions: Array<Version>
  readonly #counts = { restarts: 0, ofOwners: 0, mixedHandOvers: 0, inFlight: 0 }

  constructor(service: Service, project: string, founder: Version, old: Version) {
    this.#service = service
    this.#project = project
    this.#load = new Load(service.urls)
    this.#messages = new Messages(service.urls)
    this.#messages.mayLose = true
    this.#versions = service.replicas.map(() => founder)
    this.#old = old
    this.#current = { name: "current", source: makeSource(project) }
  }

  play(): Promise<ReadonlyArray<Figure>> {
    return Promise.race([this.#load.failure, this.#playSteps()])
  }

  async #playSteps(): Promise<ReadonlyArray<Figure>> {
    await Promise.all(this.#versions.map((_, i) => this.#messages.connect(i)))
    await this.#awaitProgress()
    const founder = this.#versions[0]!
    if (founder !== this.#old) {
      for (const i of this.#versions.keys()) await this.#underJobs(() => this.#restart(i, this.#old), i)
      await this.#awaitWayBack(founder.name)
    }
    await this.#moveAllTo(this.#current)
    await this.#awaitWayBack(findWayBack(this.#old.name))
    await this.#moveAllTo(this.#old)
    await this.#moveAllTo(this.#current)
    await this.#finish()
    this.#messages.mayLose = false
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
        await this.#killOwner()
        await this.#underJobs(() => this.#makeOwner(owner))
      }
    }
  }

  /** Without a `release`, no upgrade must be pending. */
  async #awaitWayBack(release: string | undefined): Promise<void> {
    for (const i of this.#versions.keys()) {
      await until(`n${i} names ${release ?? "no release"} as its way back`, stallMs, async () => {
        const { upgrade } = JSON.parse(await this.#run(i, "upgrade", "--json"))
        return upgrade?.rollbackTo === release || undefined
      }, 500)
    }
  }

  async #finish(): Promise<void> {
    await this.#underJobs(async () => console.log((await this.#run(0, "upgrade", "--finish")).trim()))
    await this.#awaitWayBack(undefined)
  }

  async #killOwner(): Promise<void> {
    await this.#service.awaitVoters()
    const owner = await this.#service.findOwner()
    await this.#underJobs(async () => {
      await this.#messages.throughCrash(owner, async () => {
        this.#counts.inFlight += this.#load.abandon(owner).others
        await this.#service.replicas[owner]!.kill()
      })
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
    replica.source = version.source
    await this.#launch(i)
    this.#counts.restarts++
    this.#counts.ofOwners += Number(isOwner)
    const mix = this.#versions.map(({ name }) => name).join(", ")
    console.log(`n${i}${isOwner ? ", the owner," : ""} was restarted: ${mix}`)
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
    console.log(`  the owner is n${i}, with ${this.#versions[i]!.name}`)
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
  [first, second]: History,
  releases?: string
): Promise<ReadonlyArray<Figure>> => {
  const founder: Version = { name: first, source }
  const old = second === undefined
    ? founder
    : { name: second, source: makeSource(installOldRelease(project, second, releases)) }
  const service = await Service.start(installOldRelease(project, first, releases), { COUNTS: "true" })
  return await new Upgrade(service, project, founder, old).play()
}

/** Each version starts from the bucket that the other has written, with its keys and delayed jobs. */
export const rollBackFromBucket = (project: string, releases?: string): Promise<ReadonlyArray<Figure>> => {
  const current = makeSource(project)
  return scaleToZero(installOldRelease(project, lastRelease, releases), undefined, [current, source, current])
}

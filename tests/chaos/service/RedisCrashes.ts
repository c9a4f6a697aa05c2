/** A request of a living replica runs exactly once and gets its reply, through kills, pauses and partitions. */
import { end } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, type Figure, info } from "../run/Report.ts"
import { Load } from "./RedisLoad.ts"
import { Service } from "./RedisScenarios.ts"

const jobsPerKill = 20
const outagesPerKill = 0.4
/** There are five lengths and four kinds, so twenty outages have every combination. */
const outageSeconds = [20, 1, 12, 3, 6]
const outageKinds = [
  { isPause: false, hitsOwner: true },
  { isPause: true, hitsOwner: true },
  { isPause: false, hitsOwner: false },
  { isPause: true, hitsOwner: false }
]

const playOutage = async (service: Service, turn: number): Promise<string> => {
  const { hitsOwner, isPause } = outageKinds[turn % outageKinds.length]!
  const seconds = outageSeconds[turn % outageSeconds.length]!
  const victim = (await service.findOwner() + Number(!hitsOwner)) % service.replicas.length
  const { child, name } = service.replicas[victim]!
  if (isPause) child!.kill("SIGSTOP")
  else service.cutOff(victim)
  await sleep(seconds * 1000)
  if (isPause) child!.kill("SIGCONT")
  else service.network.heal()
  return `${name}, ${hitsOwner ? "the owner" : "not the owner"}, was ${isPause ? "paused" : "cut off"} for ${seconds} s`
}

const play = async (service: Service, load: Load, kills: number): Promise<ReadonlyArray<Figure>> => {
  const inFlight: Array<{ readonly own: number; readonly others: number }> = []
  const killOwner = async (): Promise<void> => {
    const owner = await service.findOwner()
    const replica = service.replicas[owner]!
    const child = replica.child!
    await sleep(Math.random() * 200)
    // `Replica.kill` would wait between the count and the signal.
    replica.checkAlive()
    replica.child = null
    const { others } = inFlight[inFlight.length] = load.abandon(owner)
    await end(child)
    console.log(`kill ${inFlight.length} of ${kills}: ${replica.name}, with ${others} requests of the others in flight`)
    await service.launch(owner)
    load.connect(owner)
  }
  let outages = 0
  await load.awaitProgress()
  while (inFlight.length < kills) {
    await Promise.all([service.add(jobsPerKill), killOwner()])
    await load.awaitProgress()
    if (outages >= Math.floor(inFlight.length * outagesPerKill)) continue
    console.log(await playOutage(service, outages++))
    await load.awaitProgress()
  }
  return [
    info("kills of the owner", kills, ""),
    info("pauses and partitions", outages, ""),
    atLeast("requests of survivors in flight at the kills", inFlight.reduce((n, one) => n + one.others, 0), kills, ""),
    info("fewest of them at one kill", Math.min(...inFlight.map(({ others }) => others)), ""),
    info("requests of the killed replicas in flight", inFlight.reduce((n, { own }) => n + own, 0), ""),
    ...await load.audit(service.clients[0]!),
    await service.auditJobs()
  ]
}

/** Each replica also runs BullMQ, and counts with node-redis and ioredis. It ends if those notice anything. */
export const crashOwners = async (project: string, jobs: number = 1000): Promise<ReadonlyArray<Figure>> => {
  const service = await Service.start(project, { COUNTS: "true" })
  const load = new Load(service.urls)
  return await Promise.race([load.failure, play(service, load, Math.ceil(jobs / jobsPerKill))])
}

/**
 * Debian's Rails and Celery under `distkv run`, through kills and freezes of the owner. The others must notice nothing.
 */
import { end, until, useDebian, Violation } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { atLeast, atMost, type Figure, info } from "../../run/Report.ts"
import { Messages } from "../RedisMessages.ts"
import { Service } from "../RedisScenarios.ts"
import { stallMs } from "../Replicas.ts"

const packages = ["ruby-railties", "ruby-actioncable", "ruby-redis", "puma", "python3-celery", "python3-redis"]
/** It ends as soon as one of the two does. */
const script = 'ruby -S puma --environment production --bind "tcp://127.0.0.1:$PORT" rails.ru & ' +
  'python3 -m celery --app tasks worker --concurrency 4 --hostname "worker$$" & wait -n; kill $(jobs -p); exit 1'
const kinds = Array.from({ length: 13 }, (_, i) => i % 4 === 3 ? "freeze" as const : "kill" as const)
const freezeMs = 6000
/** Rails waits a second for its cache. So calls time out until another owner serves, well before the freeze ends. */
const takeoverMs = 5000

/** A time in which one replica was not healthy. Replicas are known by their HTTP ports. */
interface Fault {
  readonly kind: (typeof kinds)[number]
  readonly port: string
  readonly from: number
  to: number
}

const readEvents = (project: string) =>
  readFileSync(join(project, "events.log"), "utf8").trim().split("\n").map((line) => {
    const [at, port, event, detail] = line.split(" ")
    return { at: Number(at), port, event, detail }
  })

const audit = (project: string, faults: ReadonlyArray<Fault>): ReadonlyArray<Figure> => {
  const { broadcast = [], error = [], task = [] } = Object.groupBy(readEvents(project), ({ event }) => event!)
  const findFault = (at: number): Fault | undefined => faults.find(({ from, to }) => from <= at && at <= to)
  const errors = error.filter(({ at, port }) => findFault(at)?.port !== port)
  const freezes = faults.filter(({ kind }) => kind === "freeze")
  const inTakeovers =
    errors.filter(({ at }) => freezes.some(({ from }) => from <= at && at <= from + takeoverMs)).length
  const runs = [...Map.groupBy(task, ({ detail }) => detail).values()]
  const repeated = runs.filter(([first, second]) =>
    second !== undefined &&
    !faults.some(({ from, port, to }) => port === first!.port && from <= second.at && to >= first!.at)
  )
  return [
    atLeast("broadcasts that Action Cable has got", broadcast.length, faults.length, ""),
    atLeast("tasks of Celery", runs.length, faults.length, ""),
    atMost("tasks of healthy replicas that ran twice", repeated.length, 0, ""),
    info(`cache errors of healthy replicas in the first ${takeoverMs} ms of a freeze`, inTakeovers, ""),
    atMost("their other cache errors", errors.length - inTakeovers, 0, "")
  ]
}

export const crashUnderFrameworks = async (project: string): Promise<ReadonlyArray<Figure>> => {
  const distkv = join(project, "node_modules", ".bin", "distkv")
  const command = [...await useDebian("rails-celery", packages), "bash", "-c", script]
  const service = await Service.start(project, {}, 0, [process.execPath, distkv, "run", "--", ...command])
  const messages = new Messages(service.urls)
  const faults: Array<Fault> = []
  const longestMs = { kill: 0, freeze: 0 }
  let isOver = false
  const visit = async (url: string): Promise<void> => {
    for (; !isOver; await sleep(100)) {
      const began = Date.now()
      const status = await fetch(`${url}/visit`, { signal: AbortSignal.timeout(stallMs) }).then(
        (one) => one.status,
        String
      )
      const fault = faults.at(-1)
      if (fault?.port === new URL(url).port && fault.to >= began) continue
      if (status !== 200) throw new Violation(`the healthy replica at ${url} has answered ${status}`)
      if (fault !== undefined) longestMs[fault.kind] = Math.max(longestMs[fault.kind], Date.now() - began)
    }
  }
  const play = async (): Promise<void> => {
    await Promise.all(service.urls.map((_, i) => messages.connect(i)))
    for (const kind of kinds) {
      await Promise.all([messages.awaitProgress(), service.awaitVoters(), sleep(3000)])
      const owner = await service.findOwner()
      const replica = service.replicas[owner]!
      const child = replica.child!
      const fault: Fault = { kind, port: new URL(replica.url).port, from: Date.now(), to: Infinity }
      faults.push(fault)
      replica.child = null
      // A frozen replica is replaced too, so that each fault ends in the same way.
      await messages.throughCrash(owner, async () => {
        for (const signal of kind === "freeze" ? ["SIGSTOP", "SIGCONT"] as const : []) {
          child.kill(signal)
          await sleep(freezeMs)
        }
        await end(child)
      })
      // Rails outlives `run` for a moment, and its answer would count as that of the next start.
      await until(
        "its Rails has ended",
        stallMs,
        () => fetch(`${replica.url}/health`).then(() => undefined, () => true)
      )
      await service.launch(owner)
      await messages.connect(owner)
      fault.to = Date.now()
      console.log(`fault ${faults.length} of ${kinds.length}: a ${kind} of ${replica.name}`)
    }
    await Promise.all([messages.awaitProgress(), service.findOwner()])
  }
  await Promise.all([play().finally(() => isOver = true), ...service.replicas.map(({ url }) => visit(url))])
  return [
    ...audit(project, faults),
    info("longest visit around a kill", longestMs.kill, "ms"),
    info("longest visit around a freeze", longestMs.freeze, "ms"),
    ...messages.figures
  ]
}

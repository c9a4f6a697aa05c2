/** One scenario's cluster, loads and faults, and their audit. */
import { start, system, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { once } from "node:events"
import { appendFileSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { Hosts, serviceName } from "../replicas/Hosts.ts"
import { atLeast, atMost, type Figure, info } from "../run/Report.ts"
import { type Fault, type FaultName, faults, type Stage } from "./Faults.ts"
import { auditLoad } from "./LoadAudit.ts"
import { countUpgrades, nginxPorts, startNginx } from "./Nginx.ts"
import { type ClusterNode, Nodes, type NodesOptions } from "./Nodes.ts"
import { holdingCall, type LoadRecord, type LoadRequest, type LoadSetup, type TimedCall } from "./programs/Record.ts"
import type { Project } from "./Projects.ts"

/** The ways from a client to the nodes. */
export const routes = ["direct", "name", "nginx", "nginx-http"] as const
export type Route = typeof routes[number]

export interface TrialSetup {
  readonly directory: string
  /** The installed tarball. */
  readonly current: Project
  /** The last of the scenario's `releases`. */
  readonly release: Project | undefined
  /** The first of them. */
  readonly founder: Project | undefined
  /** Only these routes and faults; undefined for all of the scenario's. */
  readonly routes: ReadonlyArray<string> | undefined
  readonly faults: ReadonlyArray<string> | undefined
}

/** A watch gives up a silent node after 5 s, and then has to find another. */
const watchLimitMs = 7000

/** Longer than that and than a call's deadline, so that nothing succeeds by waiting for the end of a fault. */
const faultMs = 7500

interface Expectations {
  /** A limit for the time of all calls. */
  readonly longestMs?: number
}

interface Load {
  readonly route: Route
  readonly child: ChildProcess
  readonly receive: () => Promise<unknown>
}

const findLongest = (calls: ReadonlyArray<TimedCall>): TimedCall | undefined => calls.toSorted((a, b) => b.ms - a.ms)[0]

export class Trial {
  readonly figures: Array<Figure> = []
  readonly problems: Array<string> = []
  readonly nodes: Nodes
  readonly hosts: Hosts
  private readonly setup: TrialSetup
  private readonly stage: Stage
  private readonly loads: Array<Load> = []
  private readonly steps: Array<{ readonly at: number; readonly text: string }> = []

  constructor(setup: TrialSetup, options: NodesOptions) {
    const hosts = new Hosts(setup.directory)
    system("ip", "link", "set", "lo", "up")
    this.setup = setup
    this.hosts = hosts
    this.nodes = new Nodes(setup.directory, hosts, options)
    this.stage = { hosts, nodes: this.nodes, callers: [hosts.addCaller("clients"), hosts.addCaller("nginx")] }
  }

  /** Begins a step. Calls are attributed to the step in which they end. */
  note(text: string): void {
    this.steps.push({ at: Date.now(), text })
    appendFileSync(join(this.setup.directory, "steps.log"), `${new Date().toISOString()} ${text}\n`)
  }

  readonly describeTime = (time: number): string => this.steps.findLast(({ at }) => at <= time)?.text ?? "at the start"

  /** Starts a client for each route, and lets them run for a moment. */
  async startLoads(
    project: Project,
    wanted: ReadonlyArray<Route>,
    more: Pick<LoadSetup, "holdsLock"> = {}
  ): Promise<void> {
    const { callers: [clients, nginx], hosts } = this.stage
    const { directory } = this.setup
    const chosen = wanted.filter((route) => this.setup.routes?.includes(route) ?? true)
    if (chosen.length === 0) throw new Violation(`the routes of this scenario are ${wanted.join(", ")}`)
    const urls = this.nodes.all.map(({ url }) => url)
    if (chosen.some((route) => route.startsWith("nginx"))) await startNginx(directory, hosts, nginx, urls)
    const endpoints: Record<Route, ReadonlyArray<string>> = {
      "direct": urls,
      "name": [`http://${serviceName}:11000`],
      "nginx": [`http://${nginx.ip}:${nginxPorts.upgrading}`],
      "nginx-http": [`http://${nginx.ip}:${nginxPorts.plain}`]
    }
    const token = await this.nodes.createToken()
    this.note("no fault yet")
    await Promise.all(chosen.map((route, number) => {
      const load: LoadSetup = { endpoints: endpoints[route], token, number, ...more }
      const command = [process.execPath, join(project.directory, "load.ts"), JSON.stringify(load)] as const
      const log = join(directory, `client-${route}.log`)
      const child = start(hosts.at(clients, project.directory, command), log)
      const ended = once(child, "exit")
      const receive = async (): Promise<unknown> => {
        const message = await Promise.race([once(child, "message"), ended.then(() => undefined)])
        if (message === undefined) throw new Violation(`the client ended: ${readFileSync(log, "utf8").slice(-3000)}`)
        return message[0]
      }
      this.loads.push({ route, child, receive })
      return receive()
    }))
    await sleep(3000)
  }

  /** Keeps up a fault, opens a new client during it, and waits until the cluster has recovered. Returns its start. */
  async inflict(name: FaultName, node: ClusterNode): Promise<number> {
    if (this.setup.faults?.includes(name) === false) return Date.now()
    const { leader } = await this.nodes.waitUntilWhole()
    const text = `${name} ${node.id} (${node === leader ? "leader" : "follower"})`
    this.note(text)
    const fault: Fault = faults[name]
    const began = Date.now()
    const endFault = await fault(this.stage, node)
    await sleep(500)
    this.tellLoads("newcomer")
    await sleep(faultMs - 500)
    this.note(`after ${text}`)
    await endFault()
    await this.nodes.waitUntilWhole()
    await sleep(1000)
    return began
  }

  /** Ends the loads, and judges and returns their records. */
  async audit(expectations: Expectations = {}): Promise<ReadonlyArray<LoadRecord>> {
    this.tellLoads("finish")
    const all = await Promise.all(this.loads.map(async ({ child, receive, route }) => {
      const record = await receive() as LoadRecord
      child.disconnect()
      writeFileSync(join(this.setup.directory, `client-${route}.json`), JSON.stringify(record))
      return { record, route }
    }))
    for (const { record, route } of all) this.judge(route, record, expectations)
    if (this.loads.some(({ route }) => route === "nginx")) {
      this.figures.push(atLeast("nginx: WebSockets", countUpgrades(this.setup.directory), 1, ""))
    }
    return all.map(({ record }) => record)
  }

  private judge(route: Route, record: LoadRecord, { longestMs }: Expectations): void {
    const { describeTime } = this
    const describe = (call: TimedCall | undefined) =>
      call === undefined ? "" : ` (${call.name}; ${describeTime(call.at + call.ms)})`
    // The wait for a lock has no deadline.
    const isLock = ({ name }: TimedCall) => name.startsWith("lock")
    const all = [...record.slow, ...record.failed].filter(({ name }) => name !== holdingCall)
    const [call, lock] = [findLongest(all.filter((one) => !isLock(one))), findLongest(all.filter(isLock))]
    const change = findLongest(record.lateChanges)
    const name = `${route}: longest call${describe(call)}`
    this.problems.push(...auditLoad(record, describeTime).map((problem) => `${route}: ${problem}`))
    this.figures.push(
      atMost(`${route}: failed calls of ${record.calls}`, record.failed.length, 0, ""),
      longestMs === undefined ? info(name, call?.ms ?? 0, "ms") : atMost(name, call?.ms ?? 0, longestMs, "ms"),
      ...record.watched === null ? [] : [
        info(`${route}: longest call${describe(lock)}`, lock?.ms ?? 0, "ms"),
        atMost(`${route}: latest change${describe(change)}`, change?.ms ?? 0, watchLimitMs, "ms")
      ],
      info(`${route}: longest stall of the client`, record.stallMs, "ms")
    )
  }

  private tellLoads(request: LoadRequest): void {
    for (const { child } of this.loads) child.send(request)
  }
}

/** Starts and stops replicas, as an orchestrator does. All get the same command and the same variables. */
import { type Command, end, isAlive, programFile, readOutput, start, until, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { randomBytes } from "node:crypto"
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { call, type Endpoint } from "./Calls.ts"
import { type Host, Hosts, serviceName } from "./Hosts.ts"
import { recordJobEvent } from "./JobAudit.ts"

export const distkv: Command = [process.execPath, programFile]

export const httpFlags: ReadonlyArray<string> = ["--http", "0.0.0.0:11000", "--insecure-http"]

/** The time limit of every wait, in milliseconds. */
export const patienceMs = 60_000

export const makeSecret = (): string => `dkv_${randomBytes(32).toString("hex")}`

export interface Replica extends Endpoint {
  /** Its working directory, which contains its data directory. */
  readonly volume: string
  readonly child: ChildProcess
  readonly readLog: () => string
}

export interface Placement {
  /** Default: an empty one. */
  readonly volume?: string
  /** The name and the address of a host that has been removed. Default: new ones. */
  readonly host?: Pick<Host, "name" | "number">
  /** Variables of this replica alone. */
  readonly variables?: Readonly<Record<string, string>>
  /** Runs this instead of the fleet's command, without its variables. */
  readonly command?: (host: Host) => Command
}

/** `power loss` is a SIGKILL after which the host does not reset its connections. */
export type Stop = "SIGTERM" | "SIGKILL" | "power loss"

export const dataDirIn = (volume: string): string => join(volume, "data")

export class Fleet {
  /** The oldest first. */
  running: ReadonlyArray<Replica> = []
  /** The value of `DISTKV_SECRET` for later starts. */
  secret: string = makeSecret()
  /** Further variables for later starts. */
  variables: Readonly<Record<string, string>> = {}
  /** The program of later starts. */
  command: Command
  /** For `terminate`: the status with which the program exits, if it does not end by the signal. */
  statusAfterSignal: number | null = null
  readonly hosts: Hosts
  readonly jobFile: string
  readonly tokenFile: string
  private readonly directory: string
  private readonly fail: (error: Violation) => void
  private readonly token = makeSecret()
  private readonly stopping = new Set<Replica>()
  private readonly crashing = new Set<Replica>()
  private starts = 0
  private volumes = 0

  /** `fail` is called if a replica exits by itself. */
  constructor(directory: string, command: Command, fail: (error: Violation) => void) {
    this.directory = directory
    this.command = command
    this.fail = fail
    this.hosts = new Hosts(directory)
    this.jobFile = join(directory, "job.jsonl")
    this.tokenFile = join(directory, "operator.token")
    writeFileSync(this.jobFile, "")
    writeFileSync(this.tokenFile, this.token, { mode: 0o600 })
  }

  /** Adds a line to `steps.log`, to be read beside the replicas' logs. */
  note(text: string): void {
    appendFileSync(join(this.directory, "steps.log"), `${new Date().toISOString()} ${text}\n`)
  }

  makeVolume(): string {
    const volume = join(this.directory, `volume${++this.volumes}`)
    mkdirSync(volume)
    return volume
  }

  /** Adds all hosts to the name, then starts their replicas. */
  startAll(placements: ReadonlyArray<Placement>): ReadonlyArray<Replica> {
    return this.reserve(placements).map(({ launch }) => launch())
  }

  /** Adds all hosts to the name, and leaves the start of their replicas to the caller. */
  reserve(
    placements: ReadonlyArray<Placement>
  ): ReadonlyArray<{ readonly host: Host; readonly launch: () => Replica }> {
    return placements.map((placement) => {
      const id = ++this.starts
      const host = this.hosts.add(placement.host?.name ?? `r${id}`, placement.host?.number)
      return { host, launch: () => this.launch(host, join(this.directory, `start${id}.log`), placement) }
    })
  }

  start(placement: Placement = {}): Replica {
    return this.startAll([placement])[0]!
  }

  startEmpty(count: number): ReadonlyArray<Replica> {
    return this.startAll(Array.from({ length: count }, () => ({})))
  }

  async isReady(replica: Replica): Promise<boolean> {
    return (await call(replica, "/readyz", 1000)).ok
  }

  async waitUntilReady(...replicas: ReadonlyArray<Replica>): Promise<void> {
    await Promise.all(replicas.map(async (replica) => {
      const { name } = replica.host
      await until(`${name} is ready`, patienceMs, async () => await this.isReady(replica) || undefined, 100)
      this.note(`${name} is ready`)
    }))
  }

  /** Stops the replicas at the same time. Each address leaves the name once its process has exited. */
  async stop(how: Stop, ...replicas: ReadonlyArray<Replica>): Promise<void> {
    await Promise.all(replicas.map(async (replica) => {
      const { child, host } = replica
      this.note(`${host.name} gets ${how}`)
      this.stopping.add(replica)
      if (how === "power loss") this.hosts.unplug(host)
      if (how === "SIGTERM") {
        child.kill(how)
        await until(`${host.name} stops`, patienceMs, () => !isAlive(child) || undefined)
        if (child.exitCode !== 0) throw new Violation(this.describeExit(replica))
      } else await end(child)
      this.forget(replica)
    }))
  }

  /** Sends a signal, and SIGKILL after the grace period. Returns whether the replica has ended by the first. */
  async terminate(replica: Replica, signal: NodeJS.Signals, graceMs: number): Promise<boolean> {
    const { child, host } = replica
    this.note(`${host.name} gets ${signal}`)
    this.stopping.add(replica)
    const timer = setTimeout(() => child.kill("SIGKILL"), graceMs)
    await end(child, signal)
    clearTimeout(timer)
    const isExpected = child.exitCode === (this.crashing.has(replica) ? 1 : this.statusAfterSignal)
    if (child.signalCode === null && !isExpected) throw new Violation(this.describeExit(replica))
    this.forget(replica)
    return (child.signalCode ?? signal) === signal
  }

  /** The replica may exit by itself with status 1. It keeps its address until `terminate`. */
  allowCrash(replica: Replica): void {
    this.stopping.add(replica)
    this.crashing.add(replica)
  }

  suspend({ child, host }: Replica): void {
    this.note(`${host.name} gets SIGSTOP`)
    child.kill("SIGSTOP")
    recordJobEvent(this.jobFile, { type: "halted", host: host.name })
  }

  resume({ child, host }: Replica): void {
    this.note(`${host.name} gets SIGCONT`)
    child.kill("SIGCONT")
  }

  /** Runs a command of `distkv` as an operator, and returns its output. */
  operate(...args: ReadonlyArray<string>): Promise<string> {
    this.note(`distkv ${args.join(" ")}`)
    return readOutput([...distkv, ...args], { timeout: patienceMs })
  }

  private forget(replica: Replica): void {
    this.note(`${replica.host.name} has exited`)
    this.running = this.running.filter((other) => other !== replica)
    this.hosts.remove(replica.host)
  }

  private launch(host: Host, log: string, placement: Placement): Replica {
    const { command, volume = this.makeVolume() } = placement
    this.note(`${host.name} starts at ${host.ip} on ${volume}, and logs to ${log}`)
    const variables = {
      DISTKV_PEERS: `${serviceName}:12000`,
      DISTKV_EXPECT: "3",
      DISTKV_SECRET: this.secret,
      DISTKV_OPERATOR_TOKEN_FILE: this.tokenFile,
      JOB_FILE: this.jobFile,
      ...this.variables,
      ...placement.variables
    }
    const env = {
      DISTKV_DATA_DIR: "data",
      NODE_COMPILE_CACHE: join(dirname(this.directory), "compiled"),
      ...(command === undefined && variables)
    }
    const child = start(this.hosts.at(host, volume, command?.(host) ?? this.command), log, { env, ipc: false })
    const replica: Replica = {
      host,
      volume,
      child,
      readLog: () => readFileSync(log, "utf8"),
      readToken: () =>
        command === undefined ? this.token : readFileSync(join(dataDirIn(volume), "operator.token"), "utf8").trim()
    }
    child.once("exit", () => {
      recordJobEvent(this.jobFile, { type: "halted", host: host.name })
      if (!this.stopping.has(replica)) this.fail(new Violation(this.describeExit(replica)))
    })
    this.running = [...this.running, replica]
    return replica
  }

  private describeExit({ child, host, readLog }: Replica): string {
    const status = child.exitCode ?? child.signalCode
    return `${host.name} ended with ${status}; its log ends with:\n${readLog().slice(-2000)}`
  }
}

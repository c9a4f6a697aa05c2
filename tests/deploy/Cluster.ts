/** Starts, stops and calls the replicas of a deployment. */
import { isAlive, pidOf, readOutput, start, until, Violation } from "@distkv/harness"
import assert from "node:assert/strict"
import type { ChildProcess } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type { Deployment, Probe, Replica, Site } from "./Deployment.ts"
import { searchPath } from "./Image.ts"
import { patienceMs } from "./Run.ts"
import { enter, findCommand, type Mount, type Sandbox } from "./Sandbox.ts"

/** A part of the output of `distkv status --json`. */
interface Status {
  readonly members: ReadonlyArray<{ readonly id: string; readonly standing: string }>
  readonly replica: { readonly criticalZones?: ReadonlyArray<string> }
}

/** One replica, across its restarts. */
export class Instance {
  readonly replica: Replica
  readonly sandbox: Sandbox
  readonly log: string
  address = ""
  private child: ChildProcess | undefined

  constructor(replica: Replica, sandbox: Sandbox, log: string) {
    this.replica = replica
    this.sandbox = sandbox
    this.log = log
  }

  start(): void {
    this.replica.prepare?.()
    this.child = start(enter(this.sandbox, this.replica.command), this.log, { ipc: false })
  }

  async awaitProbe(probe: Probe): Promise<void> {
    const { hostname } = this.sandbox
    await until(`${hostname} passes its probe`, patienceMs, async () => {
      if (this.child === undefined || !isAlive(this.child)) {
        throw new Violation(`${hostname} has exited:\n${readFileSync(this.log, "utf8").slice(-1000)}`)
      }
      await probe(this.sandbox, this.address)
      return true
    }, 1000)
  }

  /** Runs a command in the running container, as `kubectl exec` does. */
  private exec(...command: ReadonlyArray<string>): Promise<string> {
    const { child, sandbox: { env, user } } = this
    assert(child !== undefined)
    const target = [`--target=${findCommand(pidOf(child))}`, "--mount", "--net", "--pid", "--uts"]
    return readOutput(["nsenter", ...target, `--setuid=${user.uid}`, `--setgid=${user.gid}`, ...command], { env })
  }

  async readStatus(): Promise<Status> {
    return JSON.parse(await this.exec("distkv", "status", "--json"))
  }

  async stop(): Promise<void> {
    const { child, replica: { graceMs, preStop }, sandbox } = this
    assert(child !== undefined)
    const deadline = performance.now() + graceMs
    if (preStop !== undefined) await readOutput(enter(sandbox, preStop))
    process.kill(findCommand(pidOf(child)), "SIGTERM")
    await this.awaitExit(deadline - performance.now())
  }

  async awaitExit(limitMs: number): Promise<void> {
    const { child, replica: { exitCode = 0 }, sandbox } = this
    assert(child !== undefined)
    await until(`${sandbox.hostname} exits`, limitMs, () => isAlive(child) ? undefined : true)
    assert.equal(child.exitCode, exitCode)
  }
}

export const startAll = async (instances: ReadonlyArray<Instance>, awaited = instances): Promise<void> => {
  for (const instance of instances) instance.start()
  for (const instance of awaited) await instance.awaitProbe(instance.replica.readiness)
}

export const stopAll = (instances: ReadonlyArray<Instance>): Promise<unknown> =>
  Promise.all(instances.map((instance) => instance.stop()))

export class Cluster {
  readonly instances: ReadonlyArray<Instance>
  private readonly site: Site
  private readonly deployment: Deployment
  private readonly resolver: ReadonlyArray<Mount>
  private readonly token: Mount

  constructor(site: Site, deployment: Deployment) {
    this.site = site
    this.deployment = deployment
    const provide = (name: string, text: string): Mount => {
      writeFileSync(join(site.directory, name), text)
      return { source: join(site.directory, name), target: `/etc/${name}` }
    }
    // Without `multi`, a name has only its first address.
    this.resolver = [
      provide("hosts", ""),
      provide("host.conf", "multi on\n"),
      provide("nsswitch.conf", "hosts: files\n")
    ]
    this.token = provide("client.token", site.secrets["operator-token"])
    assert.equal(deployment.replicas.length, site.network.namespaces.length)
    this.instances = deployment.replicas.map((replica, i) => this.place(replica, site.network.namespaces[i]!))
  }

  private place(replica: Replica, namespace: string): Instance {
    const { hostname, mounts, user } = replica.sandbox
    assert(user.uid > 0 && user.gid > 0, `${hostname} must not run as root`)
    const sandbox = { ...replica.sandbox, namespace, mounts: [...this.resolver, ...mounts] }
    return new Instance(replica, sandbox, join(this.site.directory, `${hostname}.log`))
  }

  /** A container to which no name leads. It has the address of the clients, so only one can run at a time. */
  addJob(job: Replica): Instance {
    return this.place(job, this.site.network.hub)
  }

  /** Gives the stopped replicas new addresses. */
  async move(): Promise<void> {
    const addresses = this.site.network.assignAddresses()
    for (const [i, instance] of this.instances.entries()) instance.address = addresses[i]!
    const lines = await this.deployment.publish(addresses)
    writeFileSync(join(this.site.directory, "hosts"), ["127.0.0.1 localhost", ...lines, ""].join("\n"))
  }

  /** Runs `distkv` as a client of this replica: on another host if it can be reached from there. */
  call(instance: Instance, url: string, args: ReadonlyArray<string>, hasToken = true): Promise<string> {
    const { authority, isExposed } = this.deployment
    const client: Sandbox = {
      root: this.site.image.root,
      namespace: isExposed ? this.site.network.hub : instance.sandbox.namespace,
      hostname: "client",
      user: { uid: 2000, gid: 2000 },
      env: { PATH: searchPath, DISTKV_CA_FILE: authority?.target ?? "" },
      mounts: [...this.resolver, this.token, ...authority === undefined ? [] : [authority]]
    }
    const token = hasToken ? ["--token-file", this.token.target] : []
    return readOutput(enter(client, ["distkv", ...args, "--endpoint", url, "--timeout", "30s", ...token]))
  }
}

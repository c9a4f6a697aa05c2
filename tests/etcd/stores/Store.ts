/** A cluster of etcd or of distkv: processes on loopback, with their data on disk. */
import { drawPort, end, isAlive, until, Violation } from "@distkv/harness"
import type { ChildProcess } from "node:child_process"
import { mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { patienceMs } from "../Judge.ts"
import { type Certificates, makeCertificates } from "./Certificates.ts"

/** The name of the user, token and certificate with which programs call a store that has credentials. */
export const user = "judge"

export interface Settings {
  readonly size: number
  /** With credentials, the store also has TLS. */
  readonly credentials?: "certificate" | "password"
  readonly electionMs?: number
  /** The interval of a watch's progress notifications. */
  readonly progressMs?: number
  readonly requestBytes?: number
}

export interface Member {
  readonly name: string
  /** The log is beside it. */
  readonly dataDir: string
  /** `host:port` for clients. */
  readonly address: string
  readonly url: string
  /** `host:port` for other members. */
  readonly peer: string
}

export interface Plan extends Settings {
  readonly folder: string
  readonly members: ReadonlyArray<Member>
  readonly tls: Certificates | undefined
}

export interface Product {
  readonly name: "distkv" | "etcd"
  readonly install: () => Promise<void>
  readonly launch: (plan: Plan, member: Member) => ChildProcess
  /** Throws until the member follows a leader or is one, in a cluster of the planned size. */
  readonly readRole: (plan: Plan, member: Member) => Promise<"leader" | "follower">
  /** Lets `user` read and write all keys, and shuts out callers without credentials. Returns the password. */
  readonly addUser: (plan: Plan, leader: Member) => Promise<string>
}

export interface Store extends Plan {
  /** Empty without credentials. */
  readonly password: string
  readonly launch: (member: Member) => void
  /** Sends SIGTERM, and SIGKILL after ten seconds. */
  readonly stop: (member: Member) => Promise<void>
  /** Kills the leader for good, and does not wait for the next one. */
  readonly killLeader: () => Promise<void>
  /** Kills all members. Throws if one had ended by itself. */
  readonly close: () => Promise<void>
}

const makePlan = async (folder: string, settings: Settings): Promise<Plan> => {
  mkdirSync(folder, { recursive: true })
  const tls = settings.credentials === undefined ? undefined : makeCertificates(folder, user)
  const members = await Promise.all(Array.from({ length: settings.size }, async (_, i): Promise<Member> => {
    const [address, peer] = [`127.0.0.1:${await drawPort()}`, `127.0.0.1:${await drawPort()}`]
    const url = `${tls === undefined ? "http" : "https"}://${address}`
    return { name: `n${i}`, dataDir: join(folder, `n${i}`), address, url, peer }
  }))
  return { ...settings, folder, members, tls }
}

/** Starts a cluster with empty data, and waits for its leader. */
export const startStore = async (product: Product, folder: string, settings: Settings): Promise<Store> => {
  const plan = await makePlan(folder, settings)
  const running = new Map<Member, ChildProcess>()
  const launch = (member: Member): void => void running.set(member, product.launch(plan, member))
  const remove = async (member: Member, signal: NodeJS.Signals): Promise<void> => {
    const child = running.get(member)
    running.delete(member)
    if (child === undefined) return
    if (!isAlive(child)) throw describeEnd(member)
    const timer = setTimeout(() => child.kill("SIGKILL"), 10_000)
    await end(child, signal)
    clearTimeout(timer)
  }
  const describeEnd = ({ dataDir, name }: Member): Violation =>
    new Violation(`${product.name}'s ${name} has ended:\n${readFileSync(`${dataDir}.log`, "utf8").slice(-2000)}`)
  const findLeader = (): Promise<Member> =>
    until(`${product.name} has a leader`, patienceMs, async () => {
      for (const [member, child] of running) if (!isAlive(child)) throw describeEnd(member)
      const members = [...running.keys()]
      return members[(await Promise.all(members.map((member) => product.readRole(plan, member)))).indexOf("leader")]
    }, 50)

  plan.members.forEach(launch)
  const leader = await findLeader()
  return {
    ...plan,
    password: plan.credentials === undefined ? "" : await product.addUser(plan, leader),
    launch,
    stop: (member) => remove(member, "SIGTERM"),
    killLeader: async () => remove(await findLeader(), "SIGKILL"),
    close: async () => void await Promise.all(plan.members.map((member) => remove(member, "SIGKILL")))
  }
}

/** Provides a store while `use` runs. */
export const withStore = async <A>(
  product: Product,
  folder: string,
  settings: Settings,
  use: (store: Store) => Promise<A>
): Promise<A> => {
  const store = await startStore(product, folder, settings)
  try {
    return await use(store)
  } finally {
    await store.close()
  }
}

/**
 * Finds the addresses of names, also while the host keeps libuv's pool full.
 *
 * The system's resolver decides whenever it gets its turn. If a lookup is late, and one of `localhost` is too, they
 * wait in the pool and not for a server. Then the name is looked up directly; failing that, its last addresses count.
 */
import type { LookupAddress } from "node:dns"
import { lookup } from "node:dns/promises"
import { isIP, type LookupFunction } from "node:net"
import { lookUpDirectly } from "./DirectLookup.ts"

type Addresses = ReadonlyArray<LookupAddress>
type LookUp = (host: string) => Promise<Addresses>

const lateMs = 100
const maxRemembered = 256

interface Lookup {
  readonly found: Promise<Addresses>
  /** Resolves with false when it ends, or with true after `lateMs`. */
  readonly isLate: Promise<boolean>
}

export class Names {
  /** A lookup cannot be cancelled and takes a thread of the pool, so there is one at a time for each name. */
  readonly #pending = new Map<string, Lookup>()
  readonly #last = new Map<string, Addresses>()
  readonly #system: LookUp
  readonly #direct: LookUp

  constructor(system: LookUp, direct: LookUp) {
    this.#system = system
    this.#direct = direct
  }

  /** At least one address. Only the system's resolver can say that there is none. */
  async lookUp(host: string): Promise<Addresses> {
    const family = isIP(host)
    if (family !== 0) return [{ address: host, family }]
    const { found, isLate } = this.#askSystem(host)
    if (!await isLate || !await this.isPoolFull()) return await found
    const recall = (): Addresses | Promise<Addresses> => this.#last.get(host) ?? found
    const direct = this.#direct(host).then((some) => some.length > 0 ? this.#remember(host, some) : recall(), recall)
    return await Promise.race([found, direct])
  }

  isPoolFull(): Promise<boolean> {
    return this.#askSystem("localhost").isLate
  }

  #askSystem(host: string): Lookup {
    const pending = this.#pending.get(host)
    if (pending !== undefined) return pending
    const found = this.#system(host)
    const isLate = new Promise<boolean>((resolve) => {
      const timer = setTimeout(resolve, lateMs, true)
      void found.then((addresses) => this.#remember(host, addresses), () => this.#last.delete(host)).then(() => {
        clearTimeout(timer)
        this.#pending.delete(host)
        resolve(false)
      })
    })
    this.#pending.set(host, { found, isLate })
    return { found, isLate }
  }

  #remember(host: string, addresses: Addresses): Addresses {
    this.#last.delete(host)
    this.#last.set(host, addresses)
    if (this.#last.size > maxRemembered) this.#last.delete(this.#last.keys().next().value!)
    return addresses
  }
}

export const names: Names = new Names((host) => lookup(host, { all: true }), lookUpDirectly)

/** For the option `lookup` of a socket. It answers in a later turn, when the socket has its listeners. */
export const lookUpForSocket: LookupFunction = (host, { all }, done) => {
  names.lookUp(host).then(
    (found) =>
      setImmediate(() => all === true ? done(null, [...found]) : done(null, found[0]!.address, found[0]!.family)),
    (error: NodeJS.ErrnoException) => setImmediate(() => done(error, []))
  )
}

/** The address that Node's `listen` would choose. A name without one is returned as it is, for `listen` to report. */
export const findListenAddress = (host: string): Promise<string> =>
  host === "" ? Promise.resolve(host) : names.lookUp(host).then(
    (found) => (found.find(({ address }) => !/^fe[89ab].:/i.test(address)) ?? found[0]!).address,
    () => host
  )

/** A network namespace for each replica, all on one bridge. The bridge has its own namespace, for clients. */
import { Bridge, type Place, runIp } from "@distkv/harness"

export interface Network {
  /** The namespace of clients and probes. */
  readonly hub: string
  readonly hubPlace: Place
  readonly namespaces: ReadonlyArray<string>
  /** Gives each replica an address that none had before, and returns them. */
  readonly assignAddresses: () => ReadonlyArray<string>
}

export const makeNetwork = (replicas: number): Network => {
  let last = 0
  const takeAddress = (): string => `10.78.0.${++last}`
  const hub = `distkv-deploy-${process.pid}-hub`
  const hubPlace = { namespace: hub, address: takeAddress() }
  const bridge = new Bridge(hub, [hubPlace.address])
  const namespaces = Array.from({ length: replicas }, (_, i) => `distkv-deploy-${process.pid}-${i}`)
  for (const name of namespaces) bridge.attach(name, takeAddress())
  const assignAddresses = (): ReadonlyArray<string> =>
    namespaces.map((name) => {
      const address = takeAddress()
      runIp(name, "-4", "address", "flush", "dev", "eth0")
      runIp(name, "address", "add", `${address}/24`, "dev", "eth0")
      return address
    })
  return { hub, hubPlace, namespaces, assignAddresses }
}

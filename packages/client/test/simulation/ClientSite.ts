/** The real client on a simulated host, and its endpoints. */
import type { DistKv } from "@distkv/core"
import type { Prng, SimCluster } from "@distkv/simulator"
import { Effect } from "effect"
import type { Address, Resolve } from "../../src/choice/Job.ts"
import { makeChooser, makeTimers, remoteOverChooser } from "../../src/failover/Cluster.ts"
import { makeService } from "../../src/service/Service.ts"
import { type LinkEvents, SimLink } from "./SimLink.ts"
import { Connection, findServer, type Host, type Server, type Wire } from "./Wires.ts"

/** An endpoint for each node, one name for all of them, or one proxy in front of them. */
export type Topology = "direct" | "name" | "proxy"

/** The clients' host, and its way to the nodes. */
export interface ClientSite {
  readonly cluster: SimCluster
  readonly random: Prng
  readonly host: Host
  readonly topology: Topology
  readonly protocol: "frames" | "http"
  /** False if each HTTP request may reach another node, as behind a proxy that reads them. */
  readonly keepsAlive: boolean
  /** By node, in the order of the endpoints. */
  readonly wires: ReadonlyMap<string, Wire>
  /** The node behind the wire `stray`, which is a cluster of its own. */
  readonly stray?: Server | undefined
  /** Rises when all nodes get new addresses. Their old ones then refuse connections. */
  era: number
}

/** The node that never runs. */
export const nobody = "off"

const makeAddress = (site: ClientSite, events: LinkEvents, id: string, pick: () => string): Address<SimLink> => ({
  id,
  link: (listener) =>
    new SimLink({
      url: id,
      sendsSeparately: site.protocol === "http",
      keepsAlive: site.keepsAlive,
      client: site.host,
      dial: (onReset) => {
        const node = pick()
        const server = node === "stray" ? site.stray! : findServer(site.cluster, node)
        return new Connection(site.cluster, site.host, server, site.wires.get(node)!, onReset)
      },
      events
    }, listener)
})

const makeEndpoints = (site: ClientSite, events: LinkEvents): ReadonlyArray<Resolve<SimLink>> => {
  const { cluster, host, topology, wires } = site
  const ids = [...wires.keys()]
  if (topology === "direct") {
    return ids.map((id) => (done) =>
      void host.after(site.random.between(0, 2), () => done([makeAddress(site, events, id, () => id)]))
    )
  }
  if (topology === "name") {
    const list = (era: number) =>
      ids.map((id) => makeAddress(site, events, `${id}.${era}`, () => era === site.era ? id : nobody))
    return [(done) => void host.after(5, () => done(list(site.era)))]
  }
  const members = ids.filter((id) => id.startsWith("n"))
  let turn = 0
  // Like nginx, it goes round, and passes over a node that refuses the connection.
  const pick = (): string => {
    const running = members.filter((id) => cluster.node(id).services !== null)
    return running.length === 0 ? nobody : running[turn++ % running.length]!
  }
  return [(done) => done([makeAddress(site, events, "proxy", pick)])]
}

/** Returns the client and the function that closes it. Its first `unnumbered` writes have no session. */
export const makeClient = (
  site: ClientSite,
  unnumbered: number,
  events: LinkEvents
): readonly [DistKv["Service"], () => void] => {
  const { host } = site
  const credentials = { generation: 0, reloadCredentials: () => false }
  const chooser = makeChooser(makeEndpoints(site, events), makeTimers(host.context), credentials)
  return [makeService(remoteOverChooser(chooser, unnumbered), host.clock, Effect.never), () => chooser.close()]
}

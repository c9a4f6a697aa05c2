/** The faults of one node, and of the way from the client to it. */
import type { ClientSite } from "./ClientSite.ts"

export const nearMs = 1

/** Begins a fault at a node, and returns its end. */
export type Fault = (site: ClientSite, id: string) => () => void

export const faults: Record<string, Fault> = {
  killed: ({ cluster }, id) => {
    cluster.crash(id)
    return () => cluster.node(id).keepUp()
  },
  closed: ({ cluster }, id) => {
    cluster.node(id).close()
    return () => cluster.node(id).keepUp()
  },
  stopped: ({ cluster }, id) => {
    cluster.pause(id)
    return () => cluster.resume(id)
  },
  isolated: ({ cluster }, id) => {
    cluster.isolate(id)
    return () => cluster.heal()
  },
  cut: ({ wires }, id) => {
    wires.get(id)!.isCut = true
    return () => (wires.get(id)!.isCut = false)
  },
  gone: (world, id) => {
    const ends = [faults["isolated"]!(world, id), faults["cut"]!(world, id)]
    return () => ends.forEach((end) => end())
  },
  late: ({ random, wires }, id) => {
    wires.get(id)!.delayMs = random.between(100, 4000)
    return () => (wires.get(id)!.delayMs = nearMs)
  }
}

export const members = ["n1", "n2", "n3"]

export const pickNode = ({ cluster, random }: ClientSite): string =>
  (random.chance(0.6) ? cluster.leader() : null) ?? random.pick(members)

/** The scenarios of `npm run chaos -- size`. */
import { playCold, playCompared } from "./ColdDisks.ts"
import type { Deployment } from "./Deployment.ts"
import { playExport } from "./Export.ts"
import { playIndexed, playIndexedService } from "./Indexed.ts"
import { playExpiring, playLife, playOrdered } from "./Life.ts"
import type { Records } from "./programs/Records.ts"
import type { Way } from "./programs/Stores.ts"

export interface Scenario extends Pick<Records, "bytes" | "count"> {
  readonly description: string
  readonly way: Way
  /** Without it, `--nodes` decides. */
  readonly nodes?: number
  readonly run: (deployment: Deployment, records: Records) => Promise<void>
}

const define = (description: string, differences: Partial<Scenario> = {}): Scenario => ({
  description,
  way: "connect",
  count: 1_000_000,
  bytes: 1000,
  run: playLife,
  ...differences
})

export const scenarios: ReadonlyMap<string, Scenario> = new Map([
  ["million", define("the life of a million records of 1 KB with random ids (the default)")],
  ["open", define("the same on one node that is embedded with open", { way: "open", nodes: 1 })],
  ["layer", define("the same with DistKvLayer", { way: "layer", nodes: 1 })],
  ["large-values", define("the life of 50,000 values of 20 KB", { count: 50_000, bytes: 20_000 })],
  ["small-values", define("the life of three million values of 100 bytes", { count: 3_000_000, bytes: 100 })],
  ["expiring", define("the life of a million records that expire together", { run: playExpiring })],
  ["cold", define("gets, a scan and a deletion among a million records on cold, throttled disks", { run: playCold })],
  ["compared", define("two packages read 200,000 records there", { count: 200_000, nodes: 1, run: playCompared })],
  ["ten-million", define("ten million ordered records on one node", { count: 10_000_000, nodes: 1, run: playOrdered })],
  ["indexed", define("an index fills through a killed leader", { bytes: 250, nodes: 3, run: playIndexed })],
  [
    "export",
    define("a million records go into another cluster, whose leader is killed", { nodes: 3, run: playExport })
  ],
  ["indexed-open", define("a service gets an index", { bytes: 250, way: "open", nodes: 1, run: playIndexedService })]
])

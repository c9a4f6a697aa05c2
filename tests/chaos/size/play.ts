/** Runs one scenario in its sandbox. */
import { system } from "@distkv/harness"
import { statfsSync } from "node:fs"
import { play } from "../sandbox/Play.ts"
import { planDeployment, type Setup } from "./Deployment.ts"
import { figures, listTargets, problems } from "./Phases.ts"
import { unexpectedEnd } from "./Processes.ts"
import type { Records } from "./programs/Records.ts"
import { scenarios } from "./Scenarios.ts"

/** Each node needs about three times its records, and room for its history, its log and a copy. */
const checkFreeDisk = ({ containers, directory }: Setup, { bytes, count }: Records): void => {
  const { bavail, bsize } = statfsSync(directory)
  const [free, needed] = [bavail * bsize / 1e9, containers.length * (2 + 4 * count * (bytes + 100) / 1e9)]
  if (free >= needed) return
  throw new Error(`${needed.toFixed(0)} GB are needed, but ${free.toFixed(0)} are free: change --dir or --scale`)
}

await play(scenarios, 4 * 60 * 60_000, ({ bytes, count, run, way }, setup: Setup) => ({
  run: async () => {
    const records = { prefix: "users/", bytes, count: Math.ceil(count * setup.scale) }
    checkFreeDisk(setup, records)
    system("ip", "link", "set", "lo", "up")
    await Promise.race([unexpectedEnd, run(planDeployment(setup, way), records)])
  },
  conclude: () => ({ figures: [...figures, ...listTargets()], problems })
}))

/** `npm run chaos -- shared`: the users of one directory lose nothing while its owner is killed. */
import { randomInt } from "node:crypto"
import { tmpdir } from "node:os"
import { parsePositive, readOwnOptions, UsageError } from "../run/Options.ts"
import { atLeast, conclude, info, percentile } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"
import { runTrial } from "./Trial.ts"

const help = `usage: npm run chaos -- shared [options]

  --workers N            workers of node:cluster (default: 8)
  --kills N              how often the directory's owner is killed (default: 50)
  --seed N               the seed of the moments of the kills`

const options = {
  workers: { type: "string", default: "8" },
  kills: { type: "string", default: "50" },
  seed: { type: "string", default: String(randomInt(1, 2 ** 31)) }
} as const

export const shared = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  if (process.platform !== "linux") throw new UsageError("shared needs Linux, to see which process has the data open")
  const [workers, kills] = [parsePositive(values.workers, "workers"), parsePositive(values.kills, "kills")]
  const seed = parsePositive(values.seed, "seed")
  removeLeftovers(tmpdir())
  let isKept = false
  const directory = makeDirectory(tmpdir(), () => isKept)
  const began = performance.now()
  const { counted, kills: killed, problems, takeoversMs } = await runTrial({ directory, workers, kills, seed })
  isKept = problems.length > 0
  if (isKept) console.log(`the data and logs are kept in ${directory}`)
  conclude({
    command: "shared",
    seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      atLeast("owners killed", killed, kills, ""),
      info("acknowledged counts", counted, ""),
      info("takeover, median", percentile(takeoversMs, 50), "ms"),
      info("takeover, longest", percentile(takeoversMs, 100), "ms")
    ],
    counts: {},
    problems
  })
}

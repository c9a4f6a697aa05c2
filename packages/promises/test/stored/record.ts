/**
 * Records what a release stores: `record.ts 0.9.0`. With a second release, that one writes the log, the bucket and the
 * backup, and never finishes the upgrade.
 */
import { checkOut, releases } from "@distkv/harness"
import { record } from "./recording/Recorder.ts"

const [state = "", log = state] = process.argv.slice(2)
if (!releases.has(state) || !releases.has(log)) {
  process.stderr.write(
    `name one or two of the releases in tests/harness/Checkout.ts: ${[...releases.keys()].join(", ")}\n`
  )
  process.exit(2)
}
const { root } = checkOut(state)
const path = await record({ state, log }, { state: root, log: log === state ? root : checkOut(log).root })
process.stdout.write(`${path}\n`)

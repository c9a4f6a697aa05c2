/** A few cells of the table of entry scripts. The long form plays all, and under tini too. */
import { it } from "vitest"
import { expectTableCell } from "./expectTableCell.ts"
import { hasOwnPids, patienceMs } from "./Project.ts"

const cells = [
  ["exec", "SIGTSTP"],
  ["a helper", "SIGWINCH"],
  ["wait -n", "a crash"],
  ["a trap", "SIGQUIT"],
  ["| tee", "SIGTERM"],
  ["npm", "SIGTTIN"]
] as const

it.runIf(hasOwnPids).for(cells)("a script with %s meets %s", { timeout: 4 * patienceMs }, async ([kind, event]) => {
  await expectTableCell("distkv run", kind, event)
})

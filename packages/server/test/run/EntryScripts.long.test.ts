/** The whole table of entry scripts, under Debian's tini and under `distkv run`. */
import { useDebian } from "@distkv/harness"
import { describe, it } from "vitest"
import { entryScripts, signals } from "./EntryScripts.ts"
import { expectTableCell, type Kind } from "./expectTableCell.ts"
import { hasOwnPids, patienceMs } from "./Project.ts"

const kinds = Object.keys(entryScripts) as Array<Kind>

describe.runIf(hasOwnPids).for(kinds)("a script with %s", (kind) => {
  it.for(["a crash", "a clean exit", ...signals] as const)("meets %s", { timeout: 4 * patienceMs }, async (event) => {
    const debian = await useDebian("entry-scripts", ["tini", "supervisor"])
    await Promise.all((["tini", "distkv run"] as const).map((init) => expectTableCell(init, kind, event, debian)))
  })
})

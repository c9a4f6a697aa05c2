/**
 * Runs the test of malformed frames from an authenticated peer at full size.
 *
 * scenario: A10
 */
import { repository } from "@distkv/harness"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { parsePositive, readOptions } from "../run/Options.ts"
import { atLeast, conclude } from "../run/Report.ts"

const help =
  `npm run chaos -- frames [options]: malformed frames from an authenticated peer must not change or crash a node

  --frames N             default 1000000
`

export const frames = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOptions(args, { frames: { type: "string", default: "1000000" } } as const, help)
  if (values === undefined) return
  const count = parsePositive(values.frames, "frames")
  const began = performance.now()
  const test = ["run", "--config", "vitest.workspace.ts", "--project", "transport-ssh", "HostileFrames"]
  const child = spawn("vitest", test, {
    cwd: repository,
    stdio: "inherit",
    env: { ...process.env, DISTKV_HOSTILE_FRAMES: String(count) }
  })
  const [code]: Array<unknown> = await once(child, "exit")
  conclude({
    command: "frames",
    seed: null,
    seconds: (performance.now() - began) / 1000,
    figures: [atLeast("frames", count, 1_000_000, "")],
    counts: {},
    problems: code === 0 ? [] : ["a frame crashed the process or changed a node: see above"]
  })
}

/** Notices settings that a program loads after its node has started, as from `.env.production`. */
import { setTimeout } from "node:timers"

const firstPauseMs = 50
const mostPauseMs = 60_000

/** `known` has the values at the start. Each variable is reported once, at the latest when the process exits. */
export const watchVariables = (known: ReadonlyMap<string, string | undefined>, warn: (text: string) => void): void => {
  const unreported = new Map(known)
  const check = (): void => {
    const late = [...unreported].flatMap(([name, value]) =>
      [value, "", undefined].includes(process.env[name]) ? [] : name
    )
    if (late.length === 0) return
    for (const name of late) unreported.delete(name)
    warn(
      `the node runs without the program's ${late.join(", ")}, because it starts first. Several replicas may ` +
        "therefore each have a store of their own. Put the settings of distkv into the environment or into ./.env"
    )
  }
  const checkAfter = (ms: number): void =>
    void setTimeout(() => {
      check()
      checkAfter(Math.min(2 * ms, mostPauseMs))
    }, ms).unref()
  checkAfter(firstPauseMs)
  process.on("exit", check)
}

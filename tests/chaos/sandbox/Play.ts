/** The inside of a sandbox, whose program is started as `PROGRAM NAME SETUP_AS_JSON`. */
import { describeError, Violation } from "@distkv/harness"
import { type Outcome, prepareSandbox } from "./Sandbox.ts"

export interface Play {
  readonly run: () => Promise<unknown>
  /** Called when `run` has ended, failed or taken too long. */
  readonly conclude: () => Outcome
}

/** Runs the scenario that the command line names, sends its outcome to the parent, and exits. */
export const play = async <Scenario>(
  scenarios: ReadonlyMap<string, Scenario>,
  limitMs: number,
  prepare: (scenario: Scenario, setup: never, fail: (error: unknown) => void) => Play
): Promise<void> => {
  const [name = "", json = ""] = process.argv.slice(2)
  const setup: { readonly directory: string } = JSON.parse(json)
  const scenario = scenarios.get(name)
  if (scenario === undefined) throw new Error(`there is no scenario ${name}`)
  process.on("disconnect", () => process.exit(1))
  prepareSandbox(setup.directory)

  const { promise: failure, reject: fail } = Promise.withResolvers<never>()
  setTimeout(() => fail(new Violation(`the scenario did not end within ${limitMs / 1000} s`)), limitMs)
  process.on("unhandledRejection", fail)

  const { conclude, run } = prepare(scenario, setup as never, fail)
  const errors = await Promise.race([failure, run()]).then(() => [], (error: unknown) => [describeError(error)])
  const { figures, problems } = conclude()
  const outcome: Outcome = { figures, problems: [...errors, ...problems] }
  process.send?.(outcome, undefined, {}, () => process.exit(0))
}

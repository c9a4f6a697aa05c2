/** Hands contract tests to a test runner, and reports those that do not apply. */
import { Effect, References, type Scope } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { LawBroken } from "../laws/StoreLaw.ts"

/** The function `test` of Vitest or `node:test`. */
export type RegisterTest = (
  name: string,
  options: { readonly skip: boolean; readonly timeout: number },
  run: () => Promise<void>
) => unknown

/** An optional member that a Layer lacks, or an option that its tests were not given. */
export interface MissingPart {
  readonly name: string
  /** What a node lacks without it, or what stays untested. */
  readonly consequence: string
  /** The names of the tests that were left out. */
  readonly skipped: ReadonlyArray<string>
}

export interface ContractTest<Part extends string> {
  readonly name: string
  /** The test is left out if one of these is missing. */
  readonly needs?: ReadonlyArray<Part> | undefined
  readonly check: Effect.Effect<unknown, unknown, Scope.Scope>
}

export interface OptionalPart {
  readonly isPresent: boolean
  readonly consequence: string
}

const limitMs = 300_000

/** An empty folder, which is removed with the scope. */
export const temporaryDirectory: Effect.Effect<string, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "distkv-contract-"))),
  (directory) => Effect.sync(() => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }))
)

/** Only errors are logged, because many tests provoke warnings. */
export const runCheck = <A>(check: Effect.Effect<A, unknown, Scope.Scope>): Promise<A> =>
  check.pipe(
    Effect.timeoutOrElse({
      duration: limitMs,
      orElse: () => new LawBroken({ message: `the test has not ended within ${limitMs / 1000} seconds` })
    }),
    Effect.scoped,
    Effect.provideService(References.MinimumLogLevel, "Error"),
    Effect.runPromise
  )

const describeMissing = ({ consequence, name, skipped: { length } }: MissingPart): string =>
  `- Without ${name}, ${consequence}.${length === 0 ? "" : ` Tests left out: ${length}.`}`

/** Registers all tests, and logs and returns what is missing. */
export const registerTests = <Part extends string>(
  test: RegisterTest,
  subject: string,
  parts: Readonly<Record<Part, OptionalPart>>,
  tests: ReadonlyArray<ContractTest<Part>>
): ReadonlyArray<MissingPart> => {
  for (const { check, name, needs = [] } of tests) {
    const skip = needs.some((part) => !parts[part].isPresent)
    // The runner's limit is the longer one, so that a test that hangs still closes its nodes and removes its files.
    test(name, { skip, timeout: 2 * limitMs }, () => runCheck(Effect.asVoid(check)))
  }
  const missing = (Object.keys(parts) as Array<Part>).filter((part) => !parts[part].isPresent).map((part) => ({
    name: part,
    consequence: parts[part].consequence,
    skipped: tests.filter(({ needs }) => needs?.includes(part)).map(({ name }) => name)
  }))
  if (missing.length > 0) {
    Effect.runSync(
      Effect.logInfo([`this ${subject} lacks optional parts:`, ...missing.map(describeMissing)].join("\n"))
    )
  }
  return missing
}

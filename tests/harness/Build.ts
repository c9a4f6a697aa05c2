/** The bundles that the tests' processes and threads run instead of the sources (`scripts/testBuild.mjs`). */
import { join } from "node:path"
import { repository } from "./Checkout.ts"

/**
 * Their folder. `scripts/check.mjs` names it only in a run that has just built them, so they are never outdated.
 * Undefined if the sources must run.
 */
export const testBuild: string | undefined = process.env["TEST_BUILD"]

/** A package that stands for the installed `distkv`, in programs that need only its `promises` and `register`. */
export const distkvPackage: string = testBuild ?? join(repository, "packages", "distkv")

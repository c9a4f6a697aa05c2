/** The types that the eighth release added. If one is missing, or needs other arguments, it does not compile. */
import type * as Testing from "@distkv/promises/testing"

export type TestingTypes = [Testing.App, Testing.App<{ readonly a: 1 }>, Testing.ProgramOptions["env" | "fetch"]]

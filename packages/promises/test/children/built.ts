/** The Promise API for child processes: from the build of this test run, if it has one (`tests/harness/Build.ts`). */
import { pathToFileURL } from "node:url"
import type * as Api from "../../src/index.ts"

const build = process.env["TEST_BUILD"]

export const entry: string = build === undefined
  ? import.meta.resolve("../../src/index.ts")
  : pathToFileURL(`${build}/promises.js`).href

export const { connect, open }: typeof Api = await import(entry)

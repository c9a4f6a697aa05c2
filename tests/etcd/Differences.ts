/** The rows of the manual's table of differences. Only these excuse an answer that is not etcd's. */
import { repository } from "@distkv/harness"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { expectTrue, type Judge } from "./Judge.ts"

/** Each text occurs in one row of that table. */
const rows = {
  keys: "UTF-8",
  writeSize: "size of a write",
  leaseIds: "lease id",
  joinedRevisions: "only up to 4 MiB",
  finishedStreams: "once it has no watch",
  peerUrls: "ssh://",
  members: "changes of members",
  users: "users and roles",
  snapshot: "Snapshot"
} as const

export type Difference = keyof typeof rows

export const describeDifference = (difference: Difference): string =>
  `see “${rows[difference]}” in docs/reference/etcd-compatibility.md`

/** The rows of the tables below a heading that speaks of differences. */
const readTable = (): ReadonlyArray<string> =>
  readFileSync(join(repository, "docs", "reference", "etcd-compatibility.md"), "utf8").split(/^(?=#+ )/m)
    .filter((section) => /^#+ .*differ/i.test(section))
    .flatMap((section) => section.split("\n").filter((line) => line.startsWith("|")))

export const manual: Judge = {
  name: "manual",
  about: "each difference that the judges accept has its row in docs/reference/etcd-compatibility.md",
  install: async () => undefined,
  run: async ({ score }) => {
    const table = readTable().map((row) => row.toLowerCase())
    for (const text of Object.values(rows)) {
      await score.check(
        `the table of differences has “${text}”`,
        async () => expectTrue(table.some((row) => row.includes(text.toLowerCase())), "no row has this text")
      )
    }
  }
}

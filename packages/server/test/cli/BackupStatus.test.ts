/** The backup's lines in `distkv status`. */
import { stripVTControlCharacters } from "node:util"
import { expect, it } from "vitest"
import { statusLines } from "../../src/cli/commands/StatusView.ts"

const linesOf = (state: object): string => {
  const backup = { url: "s3://shop/kv", ageMs: null, revision: null, problem: null, ...state }
  const cluster = { clusterId: "c", nodeId: "n1", role: "leader", leader: "n1", members: [], backup }
  return stripVTControlCharacters(statusLines(cluster as never).join("\n"))
}

it("shows how far the backup has come, and its problem", () => {
  expect(linesOf({})).toContain("backup    s3://shop/kv: only the leader knows its age")
  expect(linesOf({ ageMs: 0, revision: 7 })).toContain("has revision 7, up to date")
  expect(linesOf({ ageMs: 2500, revision: 7, problem: "no answer" })).toContain("2.5 s behind\n          no answer")
})

import { expect, it } from "vitest"
import { auditJob, type JobEvent } from "./JobAudit.ts"

const began = (host: string, token: number, clusterId = "one"): JobEvent => ({ type: "began", host, token, clusterId })

it("accepts bodies that follow each other", () => {
  const events = [began("a", 1), { type: "ended", host: "a" }, began("b", 2), { type: "halted", host: "b" }] as const
  expect(auditJob([...events, began("c", 3)])).toEqual({
    bodies: 3,
    running: ["c"],
    clusterIds: new Set(["one"]),
    problems: []
  })
})

it("finds two bodies at once, even if a third host has stopped in between", () => {
  const { clusterIds, problems } = auditJob([began("a", 1), { type: "halted", host: "c" }, began("b", 2, "two")])
  expect(problems).toEqual(["a body began on b while one ran on a"])
  expect(clusterIds.size).toBe(2)
})

it("finds a token that does not rise", () => {
  const { problems } = auditJob([began("a", 2), { type: "ended", host: "a" }, began("b", 2)])
  expect(problems).toEqual(["the body on b got the token 2 after 2"])
})

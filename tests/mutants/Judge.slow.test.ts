/** The verdicts on mutants, with the real vitest in a tiny repository. */
import { repository, system } from "@distkv/harness"
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, expect, it } from "vitest"
import type { Check } from "./Checks.ts"
import { Judge, type Verdict } from "./Judge.ts"
import { TreeCopy } from "./TreeCopy.ts"

const source = mkdtempSync(join(tmpdir(), "distkv-judge-"))
const [code, path] = ["packages/a/answer.mjs", "packages/a/answer.test.mjs"]
mkdirSync(join(source, "packages/a"), { recursive: true })
symlinkSync(join(repository, "node_modules"), join(source, "node_modules"))
writeFileSync(join(source, code), "export default 42")
writeFileSync(
  join(source, path),
  `import { expect, it } from "vitest"
import answer from "./answer.mjs"
it("sound, but blind", () => {})
it("sound (really)", async () => expect(await answer).toBe(42), answer instanceof Promise ? 10 : 0)
it("wrong", () => expect(answer).toBe(0))
it("endless", () => { for (;;); })
it.skip("left out", () => {})`
)
system("git", "init", "--quiet", source)
const copy = new TreeCopy(source)
const judge = new Judge(copy, 120_000)

afterAll(() => {
  copy.remove()
  rmSync(source, { recursive: true })
})

const select = (pattern: string): Check => ({ kind: "tests", path, pattern })
const answerWith = (text: string, hangs = false) => ({ changes: new Map([[code, `export default ${text}`]]), hangs })
const show = ({ detail, result }: Verdict): string => `${result}: ${detail}`

it("a fault is caught, also if its last killer misses it, and a comment is not", async () => {
  const { killer, result } = await judge.judge(answerWith("41"), select("sound"), select("blind"))
  expect([result, copy.read(code)]).toEqual(["caught", "export default 42"])
  expect((await judge.judge(answerWith("41"), select("blind"), killer)).result).toBe("caught")
  expect((await judge.judge(answerWith("42 // a comment"), select("sound"))).result).toBe("not caught")
})

it.each([
  ["wrong", "41", "without the mutant: failed"],
  ["left out", "41", "without the mutant: not run"],
  ["sound", ")", "nothing ran with the mutant"],
  ["sound", "new Promise(() => {})", "a timeout counts only"]
])("the test %s proves nothing about the answer %s", async (name, answer, reason) => {
  expect(show(await judge.judge(answerWith(answer), select(name)))).toContain(`broken: ${reason}`)
})

it("a timeout catches a mutant that hangs, unless the control run times out too", async () => {
  const mutant = answerWith("new Promise(() => {})", true)
  expect((await judge.judge(mutant, select("sound"))).result).toBe("caught")
  expect(show(await new Judge(copy, 2000).judge(mutant, select("endless")))).toContain("without the mutant: timeout")
})

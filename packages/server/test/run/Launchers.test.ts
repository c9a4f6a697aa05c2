import { Effect } from "effect"
import { existsSync } from "node:fs"
import { expect, it } from "vitest"
import { chooseReceivers } from "../../src/cli/run/Launchers.ts"
import { listWithPs, type Process } from "../../src/cli/run/ProcessTable.ts"

/** No process has such an id, so no script is found through it. */
const base = 2 ** 30

/** Each command line is the parent of the next. Returns the positions of the receivers. */
const choose = (lines: ReadonlyArray<ReadonlyArray<string>>, isStop: boolean): ReadonlyArray<number> => {
  const members = lines.map((words, index): Process => ({
    pid: base + index,
    parent: base + index - 1,
    group: 1,
    birth: "",
    isZombie: false,
    readWords: () => words
  }))
  return chooseReceivers(members.slice(0, 1), members, isStop).map(({ pid }) => pid - base)
}

it.each([
  [["npm start"], [1]],
  [["npm", "run", "dev"], [1]],
  [["npm exec ./bin/serve"], [1]],
  [["node", "/opt/yarn/bin/yarn.js", "start"], [1]],
  [["/usr/bin/node", ".yarn/releases/yarn-4.5.0.cjs", "start"], [1]],
  [["node", "/usr/lib/node_modules/pnpm/bin/pnpm.cjs"], [1]],
  [["pnpm", "start"], [1]],
  [["node", "--run", "start"], [1]],
  [["/bin/sh", "-c", "PORT=1 serve >&2"], [1]],
  [["bash", "-lc", "serve"], [1]],
  [["sh", "-c", "migrate && serve"], [0, 1]],
  [["sh", "-c", "serve; clean"], [0, 1]],
  [["sh", "missing.sh", "-c", "serve"], [0, 1]],
  [["sh", "-c", "trap 'kill $!' TERM; ./wait-for-it.sh; serve"], [0, 1]],
  [["sh", "-c", "trap 'kill $!' TERM; serve & wait"], [0]],
  [["node", "server.js", "npm"], [0]],
  [["node", "npm-mirror.js"], [0]],
  [["python3", "-m", "celery"], [0]],
  [[], [0]]
])("a stop signal for %j goes to %j, and never to a worker", (words, expected) => {
  expect(choose([words, ["master"], ["worker"]], true)).toEqual(expected)
})

it("a launcher without a program gets the signal itself", () => {
  expect(choose([["npm start"]], true)).toEqual([0])
})

it("a signal to reload does not end the script around a program", () => {
  expect(choose([["npm start"], ["sh", "-c", "migrate && serve"], ["serve"]], false)).toEqual([2])
})

it.runIf(existsSync("/bin/ps"))("ps lists this process with its parent, and not itself", async () => {
  const all = await Effect.runPromise(listWithPs)
  const own = all.find(({ pid }) => pid === process.pid)
  expect(own).toMatchObject({ parent: process.ppid, isZombie: false })
  expect(own?.readWords()[0]).toContain("node")
  expect(all.filter(({ parent, readWords }) => parent === process.pid && readWords()[0] === "/bin/ps")).toEqual([])
})

import { Effect } from "effect"
import { existsSync } from "node:fs"
import { expect, it } from "vitest"
import { chooseReceivers } from "../../src/cli/run/Launchers.ts"
import type { Streams } from "../../src/cli/run/ProcessDetails.ts"
import { describeById, listWithPs, type Process } from "../../src/cli/run/ProcessTable.ts"

interface Traits {
  readonly caught?: ReadonlyArray<NodeJS.Signals>
  readonly ignored?: ReadonlyArray<NodeJS.Signals>
  readonly streams?: Partial<Streams>
}

const makeProcess = (pid: number, parent: number, words: ReadonlyArray<string>, traits: Traits = {}): Process => ({
  ...describeById(pid),
  parent,
  readWords: () => words,
  readSignals: () => ({ caught: [], ignored: [], pending: [], ...traits }),
  readStreams: () => ({ inputPipe: undefined, outputPipes: [], hasNullInput: false, ...traits.streams })
})

const listReceivers = (members: ReadonlyArray<Process>, signal: NodeJS.Signals): ReadonlyArray<number> =>
  chooseReceivers(members.slice(0, 1), members, signal).map(({ pid }) => pid)

/** Each command line is the parent of the next. Returns the positions of the receivers. */
const choose = (lines: ReadonlyArray<ReadonlyArray<string>>, isStop: boolean): ReadonlyArray<number> =>
  listReceivers(lines.map((words, index) => makeProcess(index, index - 1, words)), isStop ? "SIGTERM" : "SIGHUP")

it.each([
  [["npm start"], [1]],
  [["npm", "run", "dev"], [1]],
  [["npm exec ./bin/serve"], [1]],
  [["node", "/opt/yarn/bin/yarn.js", "start"], [1]],
  [["/usr/bin/node", ".yarn/releases/yarn-4.5.0.cjs", "start"], [1]],
  [["node", "/usr/lib/node_modules/pnpm/bin/pnpm.cjs"], [1]],
  [["pnpm", "start"], [1]],
  [["timeout", "1h", "serve"], [1]],
  [["node", "--run", "start"], [1]],
  [["/bin/sh", "-c", "PORT=1 serve >&2"], [1]],
  [["bash", "-lc", "serve"], [1]],
  [["sh", "-c", "migrate && serve"], [0, 1]],
  [["sh", "-c", "serve; clean"], [0, 1]],
  [["sh", "missing.sh", "-c", "serve"], [0, 1]],
  [["sh", "-c", "echo trap kill wait; serve"], [0, 1]],
  [["/bin/busybox", "sh", "start.sh"], [0, 1]],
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

const catching: Traits = { caught: ["SIGHUP", "SIGTERM"] }
const background: Traits = { streams: { hasNullInput: true } }
const pipeline: ReadonlyArray<Traits> = [{ streams: { outputPipes: [9] } }, { streams: { inputPipe: 9 } }]

// The first process is a script, and the others are its jobs.
it.each<[NodeJS.Signals, string, ReadonlyArray<Traits>, ReadonlyArray<number>]>([
  ["SIGTERM", "a script and all its jobs", [{}, background, {}], [0, 1, 2]],
  ["SIGTERM", "a trap first", [catching, background], [0]],
  ["SIGTERM", "no reader of a pipeline", [{}, ...pipeline], [0, 1]],
  ["SIGTERM", "a reader whose writer has ended", [{}, ...pipeline.slice(1)], [0, 1]],
  ["SIGHUP", "the head of a pipeline", [{}, ...pipeline], [1]],
  ["SIGHUP", "the job in the foreground", [catching, { ...catching, ...background }, catching], [2]],
  ["SIGHUP", "a trap rather than a job that it would end", [catching, background, {}], [0]],
  ["SIGHUP", "the trap of a script that waits", [catching, { ...catching, ignored: ["SIGINT"] }], [0]],
  ["SIGHUP", "those jobs in the background that catch it", [{}, { ...catching, ...background }, background], [1]],
  ["SIGHUP", "no trap for the script's end", [{ caught: ["SIGHUP", "SIGXCPU"] }, { ...catching, ...background }], [1]],
  ["SIGHUP", "the script if none does", [{}, background], [0]]
])("%s goes to %s", (signal, _, [script, ...jobs], expected) => {
  const members = [
    makeProcess(0, -1, ["sh", "start.sh"], script),
    ...jobs.map((job, at) => makeProcess(at + 1, 0, ["job"], job))
  ]
  expect(listReceivers(members, signal)).toEqual(expected)
})

it.runIf(existsSync("/bin/ps"))("ps lists this process with its parent, and not itself", async () => {
  const all = await Effect.runPromise(listWithPs)
  const own = all.find(({ pid }) => pid === process.pid)
  expect(own).toMatchObject({ parent: process.ppid, birth: expect.toSatisfy(Number.isFinite) })
  expect(own?.readWords()[0]).toContain("node")
  expect(all.filter(({ parent, readWords }) => parent === process.pid && readWords()[0] === "/bin/ps")).toEqual([])
})

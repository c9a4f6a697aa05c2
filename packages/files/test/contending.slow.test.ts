import { tryLock } from "@distkv/files"
import { type ChildProcess, fork } from "node:child_process"
import { once } from "node:events"
import * as fs from "node:fs"
import { join } from "node:path"
import type { Duplex } from "node:stream"
import { Worker } from "node:worker_threads"
import { assert, it, onTestFinished } from "vitest"
import { lockWithSqlite } from "../src/locks/SqliteLocks.ts"
import { temporaryFolder } from "./folders.ts"

const program = join(import.meta.dirname, "children/contend.ts")

const start = (kind: "descriptor" | "sqlite" | "forking"): ChildProcess => {
  const child = fork(program, [kind], { execArgv: [], stdio: ["ignore", "ignore", "inherit", "ipc", "pipe"] })
  onTestFinished(() => {
    child.kill("SIGKILL")
    child.stdio[4]?.destroy()
  })
  return child
}

const takes = async (child: ChildProcess | Worker, path: string): Promise<boolean> => {
  if (child instanceof Worker) child.postMessage(path)
  else child.send(path)
  return (await once(child, "message"))[0]
}

const kill = async (child: ChildProcess): Promise<void> => {
  child.kill("SIGKILL")
  await once(child, "exit")
}

const makePath = async (): Promise<string> => join(await temporaryFolder(), "lock")

it.for(["descriptor", "sqlite"] as const)(
  "a lock whose holder has read its file excludes the %s kind",
  async (kind) => {
    const [path, rival] = [await makePath(), start(kind)]
    const lock = tryLock(path)
    fs.readFileSync(path)
    assert.isNull(tryLock(path))
    assert.isFalse(await takes(rival, path))
    lock?.release()
    assert.isTrue(await takes(rival, path))
    assert.isNull(tryLock(path))
  }
)

it("a refused attempt does not release SQLite's lock in the same process", async () => {
  const path = await makePath()
  const held = lockWithSqlite(path)
  assert.isNull(tryLock(path))
  assert.isFalse(await takes(start("descriptor"), path))
  held?.close()
})

it("a stopped process keeps its lock, and a killed one leaves none, even if its child lives on", async () => {
  const [path, holder] = [await makePath(), start("forking")]
  assert.isTrue(await takes(holder, path))
  holder.kill("SIGSTOP")
  assert.isNull(tryLock(path))
  await kill(holder)
  assert.isTrue(await takes(start("sqlite"), path))
  const echo = holder.stdio[4] as Duplex
  echo.write("alive")
  assert.strictEqual(String(await once(echo, "data")), "alive")
})

it("threads exclude each other, and a terminated thread leaves no lock", async () => {
  const path = await makePath()
  const [first, second] = [new Worker(program), new Worker(program)]
  onTestFinished(async () => void await Promise.all([first.terminate(), second.terminate()]))
  assert.isTrue(await takes(first, path))
  assert.isFalse(await takes(second, path))
  await second.terminate()
  const rival = start("descriptor")
  assert.isFalse(await takes(rival, path))
  await first.terminate()
  assert.isTrue(await takes(rival, path))
})

it("exactly one of several processes gets the lock of a killed one", async () => {
  const folder = await temporaryFolder()
  const paths = Array.from({ length: 200 }, (_, n) => join(folder, String(n)))
  const [holder, rivals] = [start("descriptor"), Array.from({ length: 5 }, () => start("descriptor"))]
  for (const path of paths) assert.isTrue(await takes(holder, path))
  await kill(holder)
  for (const path of paths) {
    assert.lengthOf((await Promise.all(rivals.map((rival) => takes(rival, path)))).filter(Boolean), 1)
  }
})

/**
 * A short tour for Node under an emulator. It prints the system, and then the name of each step that has passed.
 * Argument: a free port.
 */
import { open } from "distkv/promises"
import assert from "node:assert/strict"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { mkdirSync, readdirSync, writeFileSync } from "node:fs"
import { connect } from "node:net"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"
import { pathToFileURL } from "node:url"

const port = process.argv[2]
const project = import.meta.dirname
/** Accents and spaces are usual in the home folders of Windows and macOS. */
const home = join(project, "José Müller")
mkdirSync(home)
const slowly = { timeout: "60s" }

/** Repeats `check` for up to five minutes, until it returns a true value. */
const until = async (what, check) => {
  const deadline = performance.now() + 300_000
  while (performance.now() < deadline) {
    const result = await check()
    if (result) return result
    await sleep(200)
  }
  throw new Error(`${what} did not happen`)
}

const start = (script, ...args) => {
  const options = { cwd: home, env: { ...process.env, PORT: port }, stdio: ["ignore", "pipe", "pipe"] }
  const child = spawn(process.execPath, [join(project, script), ...args], options)
  const closed = once(child, "close")
  let output = ""
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding("utf8").on("data", (part) => output += part)
  const waitFor = (what, check) =>
    until(`${script}: ${what}`, () => {
      assert.equal(child.exitCode ?? child.signalCode, null, output)
      return check(output)
    })
  const kill = async () => {
    child.kill("SIGKILL")
    await closed
  }
  return { closed, kill, output: () => output, waitFor }
}

const program = "node_modules/distkv/dist/server/bin/distkv.mjs"

const runCommand = async (...args) => {
  const { closed, output } = start(program, ...args)
  assert.deepEqual(await closed, [0, null], output())
  return output()
}

/** Runs the README's program until it has done a job, a report and a lock, and kills it. Returns the lock's token. */
const useApp = async (address) => {
  const app = start("app.ts")
  const post = (path, body) =>
    fetch(`http://127.0.0.1:${port}${path}`, {
      method: "POST",
      headers: { "connection": "close", "content-type": "application/json" },
      body: JSON.stringify(body)
    })
  await app.waitFor("a report", (output) => /^report /m.test(output))
  assert.equal((await post("/mails", { to: address })).status, 200)
  await app.waitFor("a mail", (output) => output.includes(`mail to ${address}`))
  const { token } = await (await post("/invoices", {})).json()
  await app.kill()
  return token
}

const askRedis = async ({ redisUrl }, command) => {
  const { password, port } = new URL(redisUrl)
  const socket = connect(Number(port), "127.0.0.1")
  socket.write(`AUTH ${password}\r\n${command}\r\nQUIT\r\n`)
  return (await text(socket)).split("\r\n")[1]
}

/** On Windows, `npm` and all programs of packages are batch files, which are called without their ending. */
const makeServiceCommand = () => {
  const words = [process.execPath, join(project, "service.js")]
  if (process.platform !== "win32") return words
  writeFileSync(join(home, "serve.cmd"), `@${words.map((word) => `"${word}"`).join(" ")} %*\r\n`)
  return ["serve"]
}

const hasEnded = (pid) => {
  try {
    return !process.kill(pid, 0)
  } catch (error) {
    assert.equal(error.code, "ESRCH")
    return true
  }
}

const steps = {
  "the README's program, and a kill": async () => {
    const first = await useApp("ann@example.com")
    assert.ok(await useApp("bob@example.com") > first, "the fencing token rises")
  },
  "shared": async () => {
    const dataDir = join(home, "shared")
    const owner = start("owner.js", dataDir)
    await owner.waitFor("open", (output) => output.includes("open"))
    await using kv = await open({ dataDir, shared: true })
    await kv.set("attached", "too", slowly)
    await owner.kill()
    assert.equal((await kv.get("owner", slowly)).text(), "was here")
    assert.equal((await kv.get("attached", slowly)).text(), "too")
  },
  "compaction": async () => {
    const options = {
      dataDir: join(home, "compacted"),
      storage: { segmentBytes: 64 * 1024 },
      settings: { limits: { logEntries: 5 } }
    }
    const countFiles = () => readdirSync(options.dataDir, { recursive: true }).length
    const kv = await open(options)
    const first = await kv.set("key", "first", slowly)
    let last = first
    for (let i = 0; i < 60; i++) last = await kv.set("key", Buffer.alloc(40_000, i), slowly)
    await kv.compact(last.revision, slowly)
    await assert.rejects(kv.get("key", { ...slowly, atRevision: first.revision }), { code: "Compacted" })
    await until("the removal of old log segments", () => countFiles() < 30)
    await kv.close()
    assert.match(await runCommand("verify", "--data-dir", options.dataDir), /sound/)
    await using again = await open(options)
    assert.deepEqual(Buffer.from((await again.get("key", slowly)).value), Buffer.alloc(40_000, 59))
  },
  "a backup": async () => {
    const bucket = join(home, "bucket")
    mkdirSync(bucket)
    const backup = pathToFileURL(bucket).href
    const kv = await open({ dataDir: join(home, "saved"), backup })
    await kv.set("greeting", "grüezi", slowly)
    await runCommand("backup", "monday.backup", "--data-dir", "saved")
    await kv.close()
    for (const [source, folder] of [["monday.backup", "from file"], [backup, "from bucket"]]) {
      await runCommand("restore", source, "--data-dir", folder)
      await using restored = await open({ dataDir: join(home, folder) })
      assert.equal((await restored.get("greeting", slowly)).text(), "grüezi")
    }
  },
  "Redis' protocol": async () => {
    for (const expected of [":21", ":42"]) {
      await using kv = await open({ dataDir: join(home, "redis"), thread: true, redis: { port: 0 } })
      await kv.awaitReady()
      assert.equal(await askRedis(kv, `EVAL "return redis.call('INCRBY', 'n', cjson.decode('21'))" 0`), expected)
    }
  },
  "distkv run": async () => {
    writeFileSync(join(home, ".env"), "DISTKV_REDIS=127.0.0.1:0\r\nDISTKV_DATA_DIR=run\r\n")
    const command = makeServiceCommand()
    const args = ["two words", 'say "a&b"', "C:\\my files\\", ""]
    const first = start(program, "run", "--", ...command, ...args)
    await first.waitFor("the end of the command", (output) => output.includes("Redis serves until its children have"))
    assert.ok(first.output().includes(JSON.stringify(args)), first.output())
    const second = start(program, "run", "--", ...command, "stay")
    const [, pid] = await second.waitFor("the command", (output) => /staying as (\d+)\./.exec(output))
    assert.match(second.output(), /single node in run, run by/)
    await second.kill()
    await until("the end of a killed run's command", () => hasEnded(Number(pid)))
    const failing = start(program, "run", "--", ...command, "fail")
    assert.deepEqual(await failing.closed, [7, null], failing.output())
    writeFileSync(join(home, "finish"), "")
    assert.deepEqual(await first.closed, [0, null], first.output())
    assert.match(first.output(), /counted :1/)
  }
}

console.log(process.platform, process.arch)
for (const [name, step] of Object.entries(steps)) {
  await step()
  console.log(name)
}

// The same tests for each runner. `assertEqual` is the runner's own assertion.
const assert = require("node:assert/strict")
const crypto = require("node:crypto")
const events = require("node:events")
const { createServer } = require("node:http")
const { Server } = require("node:net")
const path = require("node:path")
const { setTimeout: sleep } = require("node:timers/promises")

const readGlobals = () => [
  Date,
  setTimeout,
  fetch,
  process.env,
  ...[
    [Date, "now"],
    [Math, "random"],
    [performance, "now"],
    [crypto, "randomUUID"],
    [process, "emit"],
    [process, "exit"],
    [crypto, "randomBytes"],
    [crypto.subtle, "digest"],
    [Server.prototype, "listen"]
  ].map((
    [holder, name]
  ) => holder[name])
]

const checkProgram = async (explore, program, file) => {
  const exploreVisits = (env, more) =>
    explore(() => ({
      service: program(path.join(__dirname, file), { env }),
      actions: { visit: async (app) => (await app.fetch("/visits", { method: "POST" })).json() },
      model: { initial: 0, visit: (sum) => [sum + 1, sum + 1] }
    }), { seed: 1, runs: 6, reportDir: false, ...more })
  if (process.version.startsWith("v22.13.")) {
    return assert.rejects(exploreVisits(), /program needs module.registerHooks/)
  }
  const failure = await exploreVisits({ BUG: "yes" }).catch((error) => error)
  // The first program of a process leaves the guards for late calls.
  const before = readGlobals()
  assert.equal(failure.reason, "model", failure.message)
  assert.match(failure.message, /# 2025-12-31T.* true/)
  const again = await exploreVisits({ BUG: "yes" }, { steps: failure.steps }).catch((error) => error)
  assert.equal(again.message.split("Found")[0], failure.message.split("Found")[0])
  assert.equal((await exploreVisits()).warnings.join(), "")
  assert.deepEqual(readGlobals(), before)
}

module.exports = ({ explore, program }, assertEqual) => {
  const options = { seed: 1, reportDir: "reports" }
  const exploreAction = (act, more) =>
    explore(() => ({ service: (kv) => kv, actions: { act } }), { ...options, runs: 2, ...more })
  const exploreMailer = (isIdempotent, more) =>
    explore(({ note }) => {
      const sent = new Set()
      return {
        service: (kv) => {
          setInterval(() => {}, 10_000)
          const mails = kv.queue("mails")
          mails.work(async ({ data }) => {
            await sleep(5000 * Math.random())
            note(`${crypto.randomUUID()} at ${new Date().toISOString()} and ${performance.now()}`)
            if (!isIdempotent) assertEqual(sent.has(data), false)
            sent.add(data)
          })
          return mails
        },
        actions: { send: (mails, n) => mails.add(n) }
      }
    }, { ...options, ...more })

  return Object.entries({
    "two explorations run at once, a failure repeats, and the globals are as before": async () => {
      const before = readGlobals()
      const [failure, report] = await Promise.all([
        exploreMailer(false).catch((error) => error),
        exploreMailer(true, { runs: 8 })
      ])
      assert.equal(failure.reason, "defect", failure.message)
      assert.equal(report.runs, 8)
      const again = await exploreMailer(false, { steps: failure.steps }).catch((error) => error)
      assert.equal(again.message.split("Found")[0], failure.message.split("Found")[0])
      assert.deepEqual(readGlobals(), before)
    },
    "a program of ES modules runs": () => checkProgram(explore, program, "app.mts"),
    "a program in CommonJS runs": () => checkProgram(explore, program, "app.cjs"),
    "a service may print": () => exploreAction(() => console.log("hello"), { runs: 1 }),
    "mistakes are named": async () => {
      await assert.rejects(exploreAction((kv) => kv.set("", "a")), /act never succeeded.*InvalidRequest/)
      await assert.rejects(exploreAction(() => new Promise(() => {})), /act\(1\) never ends/)
      await assert.rejects(exploreAction(() => {}, { run: 1 }), /'run' is unknown/)
      await assert.rejects(
        exploreAction(() => void Promise.reject(new Error("lost"))),
        /nothing has caught Error: lost/
      )
      const server = createServer((_, response) => response.end("real")).listen(0, "127.0.0.1").unref()
      await events.once(server, "listening")
      const url = `http://127.0.0.1:${server.address().port}/`
      await assert.rejects(exploreAction(() => fetch(url)), /real I\/O \(fetch http:/)
      assert.equal(await (await fetch(url)).text(), "real")
      server.close()
    }
  })
}

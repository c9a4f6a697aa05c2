// The same tests for each runner. `assertEqual` is the runner's own assertion.
const assert = require("node:assert/strict")
const crypto = require("node:crypto")
const events = require("node:events")
const { createServer } = require("node:http")
const { setTimeout: sleep } = require("node:timers/promises")

const readGlobals = () => [
  Date,
  setTimeout,
  fetch,
  ...[[Date, "now"], [Math, "random"], [performance, "now"], [crypto, "randomUUID"], [process, "emit"]].map((
    [holder, name]
  ) => holder[name])
]

module.exports = (explore, assertEqual) => {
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

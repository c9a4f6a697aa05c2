const distkv = require("distkv/promises")
const { createServer } = require("node:http")
const { exercise, makeHandlers } = require("./exercise.cjs")

void distkv.open({ dataDir: "./data", shared: true }).then((kv) => {
  const { report, sendMail } = makeHandlers(kv, "original")
  const workers = [kv.queue("mails").work(sendMail), kv.cron("report", "* * * * * *", report)]
  const routes = {
    "/api/exercise": () => exercise(distkv, `exercises/${crypto.randomUUID()}`),
    "/api/pid": async () => String(process.pid),
    "/api/visits": async () => {
      const { value } = await kv.collection("counters/").update("visits", (visits) => visits + 1, { initial: 0 })
      return JSON.stringify({ visits: value })
    }
  }
  const server = createServer((request, response) => {
    routes[request.url]().then((text) => response.end(text), (error) => response.writeHead(500).end(String(error)))
  }).listen(Number(process.env.PORT), "127.0.0.1")
  const shutDown = async () => {
    await new Promise((resolve) => server.close(resolve))
    await Promise.all(workers.map((worker) => worker.close({ timeout: "20s" })))
    await kv.close()
    process.exit()
  }
  process.once("SIGINT", () => void shutDown())
})

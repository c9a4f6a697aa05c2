/**
 * What every project runs: `open`, `thread: true` and `connect`. It gets the module from its caller, so that each
 * project loads distkv in its own way. A warning fails it, since a node warns when it lacks a thread or an addon.
 */
const check = (condition, claim) => {
  if (!condition) throw new Error(`it is not true that ${claim}`)
}

const use = async ({ DistKvError, Guard, Op }, kv, key) => {
  const messages = kv.watch({ key })[Symbol.asyncIterator]()
  await messages.next()
  await kv.withLock("lock", () => kv.txn({ if: [Guard.absent(key)], then: [Op.set(key, new Uint8Array([104, 105]))] }))
  check((await messages.next()).value.type === "Changes", "a watch sees a write")
  await messages.return()
  check((await kv.get(key)).text() === "hi", "a read sees a write")
  const error = await kv.set("", "").catch((cause) => cause)
  check(error instanceof DistKvError && error.code === "InvalidRequest", "an empty key gives a DistKvError")
  const queue = kv.queue(key)
  const schedule = kv.cron(key, "* * * * * *", () => queue.add("scheduled"))
  const { data } = await new Promise((resolve) => queue.work(resolve))
  check(data === "scheduled", "a worker gets the job of a schedule")
  await schedule.close()
  const ask = async (query) => {
    const request = new Request(`http://127.0.0.1/admin${query}`, { headers: { "distkv-dashboard": "1" } })
    return await (await kv.dashboard({ authorize: () => true, access: "read" }).fetch(request)).text()
  }
  check((await ask("")).includes("data-mount"), "the dashboard can be mounted")
  check(await ask(`?api=v1/kv&key=${key}`) === "hi", "it shows a key")
  check((await kv.metrics({ format: "prometheus" })).includes(`{schedule="${key}"}`), "the metrics have the schedule")
}

/** A script needs the thread of Redis' commands, and Lua. */
const useRedis = async ({ redisUrl }) => {
  const socket = process.getBuiltinModule("node:net").connect(Number(new URL(redisUrl).port), "127.0.0.1")
  check(String(await socket.end("EVAL 'return 6 * 7' 0\r\n").toArray()) === ":42\r\n", "Redis runs a script")
}

/** The process ends by the signal, so this never resolves. */
const stopDuringJob = async ({ open }, folder) => {
  const kv = await open({ dataDir: `${folder}/stopped` })
  const mails = kv.queue("mails")
  kv.cron("report", "* * * * * *", () => mails.add(null, { id: "report", remember: "1h" }))
  mails.work(async ({ signal }) => {
    process.kill(process.pid, "SIGTERM")
    await new Promise((resolve) => setTimeout(resolve, 3000))
    await kv.set("sent", "", { signal })
  })
  await new Promise(() => {})
}

const checkStoppedJob = async ({ open }, folder) => {
  const kv = await open({ dataDir: `${folder}/stopped` })
  const { running, waiting } = await kv.queue("mails").counts()
  check(await kv.get("sent") !== null && running + waiting === 0, "a job completes after SIGTERM")
  await kv.close()
}

export const exercise = async (distkv, folder) => {
  if (process.env.EXERCISE === "stop") await stopDuringJob(distkv, folder)
  if (process.env.EXERCISE === "restart") await checkStoppedJob(distkv, folder)
  const warnings = []
  const logs = { logLevel: "warn", log: ({ message }) => warnings.push(message) }
  for (const thread of [false, true]) {
    const options = { ...logs, dataDir: `${folder}/${thread ? "thread" : "plain"}`, thread }
    const node = await distkv.open({ ...options, http: { port: 0 }, redis: { port: 0 } })
    const client = await distkv.connect({ ...logs, endpoints: [node.url] })
    await use(distkv, node, "node")
    await use(distkv, client, "client")
    await useRedis(node)
    check((await (await fetch(node.url)).text()).includes("<title>distkv"), "the dashboard is served")
    await client.close()
    await node.close()
    const again = await distkv.open(options)
    check((await again.get("client")).text() === "hi", "the data outlive the node")
    await again.close()
  }
  check(warnings.length === 0, `nothing warns: ${warnings.join("; ")}`)
  return "open, thread and connect work"
}

/** `skip` moves the fake timers on by an hour. */
export const keepRealTime = async (distkv, folder, skip) => {
  const kv = await distkv.open({ dataDir: folder })
  const messages = kv.watch({ key: "short" })[Symbol.asyncIterator]()
  await messages.next()
  await kv.set("long", "", { ttl: "10m" })
  skip()
  await kv.set("short", "", { ttl: "1s" })
  for (let hasExpired = false; !hasExpired;) {
    hasExpired = (await messages.next()).value.events?.some(({ type }) => type === "Expire")
  }
  check(await kv.get("long") !== null, "fake time expires no key")
  await kv.lock("held")
  const error = await kv.lock("held", { wait: "200ms" }).catch((cause) => cause)
  check(error.code === "LockTimeout", `a wait times out: ${error.code}`)
  await kv.close()
  return "time is real"
}

/** The handlers of a server's worker and schedule. They leave their version in the store, for `Jobs.ts`. */
export const makeHandlers = (kv, version) => ({
  sendMail: async ({ id }) => {
    await kv.increment(`runs/${id}`)
    while (await kv.get(`hold/${id}`) !== null) await new Promise((resolve) => setTimeout(resolve, 100))
    await kv.set(`sent/${id}`, version)
  },
  report: () => kv.set("reported", version)
})

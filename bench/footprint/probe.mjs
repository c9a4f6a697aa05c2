/**
 * `node probe.mjs KIND PLACE [IDLE_MS]` makes one write, and prints what the process has used until it is acknowledged.
 * With IDLE_MS, it prints what the process uses in that time, after resting as long. It is plain JavaScript without
 * static imports, so that it adds nothing to what it measures.
 */
const [kind = "", place = "", idleMs] = process.argv.slice(2)

/** The packages are those of the project that this file is copied to. @param {string} name */
const load = (name) => import(name)

/** @type {Record<string, () => Promise<{ set: (key: string, value: string) => Promise<unknown> } | null>>} */
const starts = {
  bare: async () => null,
  ioredis: async () => new (await load("ioredis")).Redis(Number(place), "127.0.0.1"),
  connect: async () => (await load("distkv/promises")).connect({ endpoints: [place] }),
  open: async () => (await load("distkv/promises")).open({ dataDir: place }),
  thread: async () => (await load("distkv/promises")).open({ dataDir: place, thread: true })
}

const rest = () => new Promise((resolve) => setTimeout(resolve, Number(idleMs)))

const start = starts[kind]
if (start === undefined) throw new Error(`unknown kind: ${kind}`)
await (await start())?.set("greeting", "hello")
let used = process.cpuUsage()
if (idleMs !== undefined) {
  await rest()
  const before = process.cpuUsage()
  await rest()
  used = process.cpuUsage(before)
}
const usage = { cpuMs: (used.user + used.system) / 1000, rssMiB: process.memoryUsage.rss() / 2 ** 20 }
process.stdout.write(JSON.stringify(usage), () => process.exit(0))

/** Runs orders through the example's shop, with retention, while its processes are killed. */
import { describeError, endAll, maximum, until, Violation } from "@distkv/harness"
import { makePrng } from "@distkv/simulator"
import { randomInt } from "node:crypto"
import { tmpdir } from "node:os"
import { setTimeout as sleep } from "node:timers/promises"
import { parsePositive, readOwnOptions } from "../run/Options.ts"
import { atLeast, atMost, conclude, info } from "../run/Report.ts"
import { makeDirectory, removeLeftovers } from "../run/Resources.ts"
import { keepSeconds, Shop } from "./Processes.ts"

const help = `npm run chaos -- shop [options]: the example's workflows with retention, while its processes are killed

  --orders N             default 20000
  --seconds N            the orders are spread over this time, or longer if the machine is slower.
                         Default: 50 orders a second, but at least 180 s, since runs are kept for ${keepSeconds} s
  --seed N               the seed of the kills; printed at the end
  --dir DIR              the parent of the data directories (default: the system's temporary directory)
`

const options = {
  orders: { type: "string", default: "20000" },
  seconds: { type: "string" },
  seed: { type: "string" },
  dir: { type: "string", default: tmpdir() }
} as const

/** No order is placed while this many are unfinished, or those of this many seconds. An order sleeps for five. */
const mostOpen = { orders: 500, seconds: 15 }
/** Locks of shards, runners, and the cron job's runs of the last half minute. */
const keysAtRest = 500
/** A finished order has this many until it is deleted. */
const keysPerOrder = 30
/**
 * The keys have levelled off if they never exceed those of the orders that were unfinished within this time: their
 * retention, and the delays after kills. The time counts from an order's end, because on a slow machine it waits long.
 */
const levelSeconds = keepSeconds + 40

interface Progress {
  placed: number
  /** The lines of all ledgers. A finished order has two. */
  lines: number
  kills: number
  isOver: boolean
  /** The keys of Effect's cluster while orders were placed. The ledgers are the shop's data, and stay. */
  readonly samples: Array<
    { readonly at: number; readonly placed: number; readonly finished: number; readonly keys: number }
  >
}

const isSoldOut = (id: number): boolean => id % 5 === 0

const placeOrders = async (shop: Shop, progress: Progress, orders: number, perSecond: number): Promise<void> => {
  let nextAt = performance.now()
  const isFull = () => progress.placed - progress.lines / 2 > Math.min(mostOpen.orders, mostOpen.seconds * perSecond)
  const place = async () => {
    while (progress.placed < orders && !progress.isOver) {
      await until("open orders finish", 180_000, () => isFull() ? undefined : true, 100)
      if (progress.placed >= orders) return
      const id = ++progress.placed
      nextAt = Math.max(nextAt + 1000 / perSecond, performance.now() - 1000)
      await sleep(Math.max(0, nextAt - performance.now()))
      await shop.order(id, isSoldOut(id) ? "unicorn" : "book")
    }
  }
  await Promise.all(Array.from({ length: Math.ceil(Math.min(32, perSecond)) }, place))
}

/** Half of the processes come back at once, and half after the others have taken over their shards. */
const killProcesses = async (shop: Shop, progress: Progress, orders: number, seed: number): Promise<void> => {
  const random = makePrng(seed)
  while (true) {
    await sleep(random.int(15_000, 35_000))
    if (progress.placed >= orders || progress.isOver) return
    const index = random.int(0, 2)
    await shop.kill(index)
    await sleep(progress.kills++ % 2 === 0 ? 0 : 8000)
    await shop.restart(index)
  }
}

const sample = async (shop: Shop, progress: Progress, orders: number): Promise<void> => {
  for (let turn = 0; progress.placed < orders && !progress.isOver; turn++) {
    await sleep(2000)
    progress.lines = await shop.count("ledger/")
    const keys = await shop.count("cluster/")
    progress.samples.push({ at: performance.now(), placed: progress.placed, finished: progress.lines / 2, keys })
    if (turn % 5 === 4) {
      console.log(`${progress.placed} orders, ${progress.lines} lines, ${keys} keys, ${progress.kills} kills`)
    }
  }
}

/** Waits until every run is deleted, so that none can write later, and then checks the ledgers. */
const audit = async (shop: Shop, orders: number): Promise<void> => {
  const stored = ["cluster/primary/Workflow", "cluster/run/"]
  await until("all runs are deleted", 300_000, async () => {
    const counts = await Promise.all(stored.map((prefix) => shop.count(prefix)))
    return maximum(counts) === 0 ? true : undefined
  }, 1000)
  const ledgers = await shop.readLedgers()
  const wrong = Array.from({ length: orders }, (_, i) => i + 1)
    .filter((id) => ledgers.get(id)?.join() !== (isSoldOut(id) ? "charge,refund" : "charge,ship"))
  if (wrong.length === 0 && ledgers.size === orders) return
  const examples = wrong.slice(0, 10).map((id) => `${id}: ${ledgers.get(id)?.join() ?? "empty"}`).join("; ")
  throw new Violation(`${ledgers.size} ledgers for ${orders} orders, of which ${wrong.length} are wrong: ${examples}`)
}

/** The most keys that were stored for each order that was unfinished in the last `levelSeconds`. */
const measureLevel = ({ samples }: Progress): number =>
  maximum(samples.map(({ at, keys, placed }) => {
    const earlier = samples.findLast((one) => one.at <= at - 1000 * levelSeconds)?.finished ?? 0
    return (keys - keysAtRest) / Math.max(1, placed - earlier)
  }))

export const shop = async (args: ReadonlyArray<string>): Promise<void> => {
  const values = readOwnOptions(args, options, help)
  if (values === undefined) return
  const orders = Math.ceil(parsePositive(values.orders, "orders"))
  const perSecond = orders / parsePositive(values.seconds ?? String(Math.max(180, orders / 50)), "seconds")
  const seed = values.seed === undefined ? randomInt(1, 2 ** 31) : parsePositive(values.seed, "seed")
  const problems: Array<string> = []
  removeLeftovers(values.dir)
  const directory = makeDirectory(values.dir, () => problems.length > 0)
  const progress: Progress = { placed: 0, lines: 0, kills: 0, isOver: false, samples: [] }
  const began = performance.now()
  let [keysLeft, rightLedgers] = [Number.NaN, Number.NaN]
  try {
    const shop = await Shop.start(directory)
    await Promise.all([
      placeOrders(shop, progress, orders, perSecond),
      killProcesses(shop, progress, orders, seed),
      sample(shop, progress, orders)
    ])
    await audit(shop, orders)
    rightLedgers = orders
    keysLeft = await shop.count("cluster/")
  } catch (error) {
    problems.push(describeError(error), `the data and logs are kept in ${directory}`)
  }
  progress.isOver = true
  await endAll()
  const [first = 0, second = 0] = [true, false].map((isFirst) =>
    maximum(progress.samples.filter(({ placed }) => placed <= orders / 2 === isFirst).map(({ keys }) => keys))
  )
  conclude({
    command: "shop",
    seed,
    seconds: (performance.now() - began) / 1000,
    figures: [
      info("orders", progress.placed, ""),
      info("right ledgers", rightLedgers, ""),
      atLeast("kills", progress.kills, 1, ""),
      info("most keys in the first half of the orders", first, ""),
      info("most keys in the second half", second, ""),
      atMost(
        `keys for each order that was open in the last ${levelSeconds} s`,
        measureLevel(progress),
        keysPerOrder,
        ""
      ),
      atMost("keys in the end, without the ledgers", keysLeft, keysAtRest, "")
    ],
    counts: {},
    problems
  })
}

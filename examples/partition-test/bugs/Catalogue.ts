/** Small services, each with a realistic bug and its repair. They measure how well `explore` finds bugs. */
import type { ExploreOptions, ExploreReport } from "distkv/promises/testing"
import { bankBugs } from "./BankRules.ts"
import { exploreEffectBank } from "./EffectBank.ts"
import { exploreInterest } from "./Interest.ts"
import { exploreOrders } from "./Orders.ts"
import { explorePrices } from "./Prices.ts"
import { correctPrograms, programs } from "./Programs.ts"
import { explorePromiseBank } from "./PromiseBank.ts"
import { exploreReceipts } from "./Receipts.ts"
import { correctRedisPrograms, redisPrograms } from "./RedisPrograms.ts"
import { refusals } from "./Refusals.ts"
import { exploreSearchIndex } from "./SearchIndex.ts"
import { exploreSeats } from "./Seats.ts"
import { exploreSettlement } from "./Settlement.ts"

type Exploration = (options?: ExploreOptions) => Promise<ExploreReport>

const banks = Object.entries({ effectBank: exploreEffectBank, promiseBank: explorePromiseBank })

const prefixNames = <A>(prefix: string, table: Readonly<Record<string, A>>): ReadonlyArray<readonly [string, A]> =>
  Object.entries(table).map(([name, value]) => [`${prefix}.${name}`, value])

const services = Object.entries({
  settlement: exploreSettlement,
  prices: explorePrices,
  interest: exploreInterest,
  seats: exploreSeats,
  receipts: exploreReceipts,
  orders: exploreOrders,
  searchIndex: exploreSearchIndex
})

const others = [...services, ...prefixNames("program", programs), ...prefixNames("program.redis", redisPrograms)]

export const bugs: ReadonlyMap<string, Exploration> = new Map([
  ...banks.flatMap(([name, run]) => bankBugs.map((bug) => [`${name}.${bug}`, run.bind(null, bug)] as const)),
  ...others.map(([name, run]) => [name, run.bind(null, true)] as const)
])

export const repairs: ReadonlyMap<string, Exploration> = new Map([
  ...banks.map(([name, run]) => [name, run.bind(null, undefined)] as const),
  ...others.map(([name, run]) => [name, run.bind(null, false)] as const),
  ...prefixNames("program", correctPrograms),
  ...prefixNames("program.redis", correctRedisPrograms),
  ...prefixNames("refusal", refusals)
])

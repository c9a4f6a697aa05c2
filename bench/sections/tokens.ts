/** The cost of credentials: the same cluster, with and without a token in each request. */
import { encryption } from "@distkv/transport-ssh"
import { type Servers, servers } from "../clusters/Servers.ts"
import { commonPrefix, readsBy, writesBy } from "../Contender.ts"
import { interleaved, type Load } from "../load/Interleaved.ts"
import { wrk } from "../load/Wrk.ts"
import type { Options } from "../Options.ts"
import { reporter } from "../report/Report.ts"
import { median, whole } from "../report/Summary.ts"
import { compareWithTargets } from "../report/Targets.ts"
import { fillAll, makePlan, type Measurement, type Testbed, withTestbed } from "../Rounds.ts"
import type { Section } from "../Section.ts"
import { needWrk } from "../Tools.ts"

const createToken = async (cluster: Servers): Promise<string> => {
  const expiresAt = new Date(Date.now() + 86_400_000)
  const response = await fetch(`http://${cluster.addresses("leader")[0]}/v1/tokens`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ name: "bench", role: "write", prefixes: ["lock/", commonPrefix], expiresAt })
  })
  if (!response.ok) throw new Error(`the token could not be created: ${await response.text()}`)
  return (await response.json() as { readonly token: string }).token
}

const formatRow = (label: string, all: ReadonlyArray<Measurement>): ReadonlyArray<string> => {
  const selectRates = (name: string) =>
    all.filter((one) => one.label === label && one.contender === name).map(({ perSecond }) => perSecond)
  const [plain, withToken] = [selectRates("http"), selectRates("http, token")]
  const ratios = withToken.map((rate, round) => rate / (plain[round] ?? Number.NaN))
  const each = ratios.map((ratio) => ratio.toFixed(2)).join(" ")
  return [label, whole(median(plain)), whole(median(withToken)), median(ratios).toFixed(2), each]
}

const measure = async (testbed: Testbed, options: Options): Promise<void> => {
  needWrk("tokens")
  const plan = makePlan(options, { seconds: 5 })
  const { print, save } = reporter("tokens", tokens.title, options)
  const cluster = servers(testbed.makePath("tokens"), { startFlags: ["--trust-loopback"] })
  await fillAll(testbed, [cluster], 10_000, 256)
  const token = await createToken(cluster)
  const loads = (options.clients ?? [64]).flatMap((clients) => [
    { label: `${clients} reading`, level: readsBy(clients, "linearizable") },
    { label: `${clients} writing`, level: writesBy(clients) }
  ])
  const all: Array<Measurement> = []
  for (const { label, level } of loads) {
    const by = (secret?: string): Load => (ms, started) =>
      wrk(cluster.addresses("leader"), "distkv", level, ms, secret, started)
    if (plan.warmUp > 0) await interleaved([by(), by(token)], plan.warmUp * 500)
    for (let round = 1; round <= plan.rounds; round++) {
      for (const [side, result] of (await interleaved([by(), by(token)], plan.seconds * 1000)).entries()) {
        const contender = side === 0 ? "http" : "http, token"
        if (result.errors > 0) throw new Error(`${label}, ${contender}: ${result.errors} calls failed`)
        const perSecond = result.operations / result.seconds
        all.push({ ...result, label, contender, round, clients: level.clients, perSecond, cpuMicros: [] })
      }
    }
  }
  print(save({
    notes: [
      "three servers, wrk at the leader; the token has two prefixes and an end date",
      `${plan.rounds} rounds of ${plan.seconds} s for each load, in turns of 100 ms`
    ],
    tables: [
      {
        title: tokens.title,
        heads: ["clients", "calls/s", "with a token", "ratio", "each round"],
        rows: loads.map(({ label }) => formatRow(label, all))
      },
      compareWithTargets("tokens", encryption, all)
    ],
    charts: [],
    raw: all
  }))
}

export const tokens: Section = {
  name: "tokens",
  title: "Tokens",
  about: "HTTP with a token, beside HTTP without one",
  run: (options) => withTestbed(options, (testbed) => measure(testbed, options))
}

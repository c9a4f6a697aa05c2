/** The cost of tracing: writes with a sample of them traced, and with all, beside nodes without a tracer. */
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { httpContender, servers } from "../clusters/Servers.ts"
import { writesBy } from "../Contender.ts"
import { makePlan } from "../Rounds.ts"
import { defineComparison, type Section } from "../Section.ts"

const named = {
  name: "traces",
  title: "Tracing",
  about: "writes over HTTP with 1 % and with all of them traced, beside none"
}

const sendingTo = (url: string): Section =>
  defineComparison(named.name, named.title, named.about, (testbed, options) => {
    const traced = (name: string, ratio: string) =>
      servers(testbed.makePath(name), { name, startFlags: ["--otlp-endpoint", url, "--trace-sample", ratio] })
    const contenders = [
      servers(testbed.makePath("off"), { name: "off" }),
      traced("sampled", "0.01"),
      traced("all", "1")
    ]
      .map((cluster) => httpContender(cluster, "leader"))
    return {
      plan: makePlan(options, { rounds: 4 }),
      groups: (options.clients ?? [64]).map((clients) => ({
        label: String(clients),
        level: writesBy(clients),
        contenders
      })),
      filled: [],
      chooseRival: () => "off",
      axis: "clients",
      notes: ["sampled: 1 % of the requests; the collector discards the spans", "ratio: to nodes without a tracer"]
    }
  })

export const traces: Section = {
  ...named,
  run: async (options) => {
    await using collector = createServer((request, response) => request.resume().on("end", () => response.end()))
    await once(collector.listen(0, "127.0.0.1"), "listening")
    await sendingTo(`http://127.0.0.1:${(collector.address() as AddressInfo).port}`).run(options)
  }
}

/** CoreDNS with its records in the store. Its client sends an invalid authority, and calls only when it is asked. */
import { drawPort, installFromConda, readOutput, start } from "@distkv/harness"
import { Resolver } from "node:dns/promises"
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { eventually, expectSame, type Judge, type Score } from "../Judge.ts"
import { etcd, etcdctl } from "../stores/Etcd.ts"
import { type Store, withStore } from "../stores/Store.ts"

/** Returns a resolver that asks only this server, which has one zone and forwards nothing. */
const launch = async (folder: string, { members }: Store): Promise<Resolver> => {
  const [port, config, log] = [await drawPort(), join(folder, "Corefile"), join(folder, "coredns.log")]
  const endpoints = members.map(({ url }) => url).join(" ")
  writeFileSync(config, `shop.test:${port} {\nbind 127.0.0.1\nerrors\netcd {\nendpoint ${endpoints}\n}\n}\n`)
  start(["coredns", "-conf", config], log, { ipc: false })
  await eventually("CoreDNS has started", () => expectSame(readFileSync(log, "utf8").includes("CoreDNS-"), true))
  const resolver = new Resolver({ timeout: 10_000, tries: 1 })
  resolver.setServers([`127.0.0.1:${port}`])
  return resolver
}

const runChecks = async (score: Score, folder: string, store: Store): Promise<void> => {
  const put = (name: string, host: string) =>
    readOutput(etcdctl(store, "put", `/skydns/test/shop/${name}`, JSON.stringify({ host })))
  const resolver = await launch(folder, store)
  const expectAddresses = async (name: string, ...expected: ReadonlyArray<string>): Promise<void> =>
    expectSame((await resolver.resolve4(`${name}.shop.test`)).sort(), expected)

  await score.check("the first question is answered, three seconds after the start", async () => {
    await put("db", "127.0.0.2")
    await sleep(3000)
    await expectAddresses("db", "127.0.0.2")
  })
  await score.check("a name has the addresses of all keys below it", async () => {
    await put("web/a", "127.0.0.3")
    await put("web/b", "127.0.0.4")
    await expectAddresses("web", "127.0.0.3", "127.0.0.4")
  })
  await score.check("a new name is found after the store's leader is killed", async () => {
    await store.killLeader()
    await eventually("a record is added", () => put("mail", "127.0.0.5"))
    await eventually("it is found", () => expectAddresses("mail", "127.0.0.5"))
  })
}

export const coreDns: Judge = {
  name: "coredns",
  about: "CoreDNS answers from records that etcdctl puts",
  install: async () => {
    await etcd.install()
    await installFromConda("coredns", ["coredns=1.8.4"])
  },
  run: ({ folder, product, score }) =>
    withStore(product, join(folder, "store"), { size: 3 }, (store) => runChecks(score, folder, store))
}

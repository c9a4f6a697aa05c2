/** Traefik with its routes in the store. `etcdctl` changes them, and requests show where they lead. */
import { drawPort, end, installFromConda, readOutput, spawnChild, start } from "@distkv/harness"
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"
import { exchange } from "../Http.ts"
import { eventually, expectSame, type Judge, type Score } from "../Judge.ts"
import { etcd, etcdctl } from "../stores/Etcd.ts"
import { type Store, user, withStore } from "../stores/Store.ts"

const routers = "traefik/http/routers"
const servers = "traefik/http/services/app/loadbalancer/servers"

/** Starts a server that answers with its name, and returns its URL. It does not keep this process alive. */
const serveName = async (name: string): Promise<string> => {
  const server = createServer((_, response) => response.end(name)).listen(0, "127.0.0.1").unref()
  await once(server, "listening")
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const launch = (folder: string, { members, password, tls }: Store, address: string): void => {
  const provider = [
    `endpoints=${members.map((member) => member.address).join(",")}`,
    ...[`tls.ca=${tls?.ca}`, `username=${user}`, `password=${password}`]
  ]
  start(
    [
      "traefik",
      // Without these two options, Traefik calls its makers.
      ...["--global.checknewversion=false", "--global.sendanonymoususage=false"],
      ...[`--entrypoints.web.address=${address}`, "--providers.providersthrottleduration=100ms", "--log.nocolor"],
      ...provider.map((option) => `--providers.etcd.${option}`)
    ],
    join(folder, "traefik.log"),
    { env: { HOME: folder }, ipc: false }
  )
}

/** Adds routes in one txn. For `etcdctl`, that is three lists, each ended by an empty line: guards, then, else. */
const addRoutes = async (store: Store, names: ReadonlyArray<string>): Promise<void> => {
  const puts = names.map((name) =>
    `put ${routers}/${name}/rule "Path(\`/${name}\`)"\nput ${routers}/${name}/service app\n`
  )
  const child = spawnChild(etcdctl(store, "txn"), { stdio: "pipe" })
  child.stdin?.end(`\n${puts.join("")}\n\n`)
  const [output = "", errors] = await Promise.all([child.stdout, child.stderr].flatMap((out) => out ?? []).map(text))
  if (!output.startsWith("SUCCESS")) expectSame(`${output}${errors}`, "SUCCESS")
}

const runChecks = async (score: Score, folder: string, store: Store): Promise<void> => {
  const [blue, green, address] = [await serveName("blue"), await serveName("green"), `127.0.0.1:${await drawPort()}`]
  const control = async (...args: ReadonlyArray<string>) => (await readOutput(etcdctl(store, ...args))).trim()
  const expectAnswers = async (route: string, ...expected: ReadonlyArray<string>): Promise<void> => {
    const answers = new Set<string>()
    for (let i = 0; i < 4; i++) answers.add((await exchange(`http://${address}/${route}`)).body.trim())
    expectSame([...answers].sort(), expected)
  }
  const awaitAnswers = (route: string, ...expected: ReadonlyArray<string>): Promise<void> =>
    eventually(`/${route} is answered by ${expected.join(" and ")}`, () => expectAnswers(route, ...expected))

  const hasStarted = await score.check("a route that is there at the start is served", async () => {
    await control("put", `${servers}/0/url`, blue)
    await addRoutes(store, ["first"])
    launch(folder, store, address)
    await awaitAnswers("first", "blue")
  })
  if (!hasStarted) return
  await score.check("a changed server is followed", async () => {
    await control("put", `${servers}/0/url`, green)
    await awaitAnswers("first", "green")
  })
  await score.check("60 routes of one txn appear together", async () => {
    await addRoutes(store, Array.from({ length: 60 }, (_, i) => `r${i + 1}`))
    await awaitAnswers("r1", "green")
    await expectAnswers("r60", "green")
  })
  await score.check("a server under a lease is used while it is kept alive, and then dropped", async () => {
    const [, lease = ""] = (await control("lease", "grant", "15")).split(" ")
    const keeper = start(etcdctl(store, "lease", "keep-alive", lease), join(folder, "keeper.log"), { ipc: false })
    await control("put", `--lease=${lease}`, `${servers}/1/url`, blue)
    await awaitAnswers("first", "blue", "green")
    await sleep(17_000)
    await expectAnswers("first", "blue", "green")
    await end(keeper)
    await awaitAnswers("first", "green")
  })
  await score.check("routes that are deleted by prefix are gone", async () => {
    expectSame(await control("del", "--prefix", `${routers}/r`), "120")
    await awaitAnswers("r60", "404 page not found")
    await expectAnswers("first", "green")
  })
  await score.check("changes still arrive after a compaction, and after the store's leader is killed", async () => {
    const { header } = JSON.parse(await control("get", "traefik", "-w", "json")) as { header: { revision: number } }
    await control("compact", String(header.revision))
    await store.killLeader()
    await eventually("a route is added", () => addRoutes(store, ["last"]))
    await awaitAnswers("last", "green")
  })
}

export const traefik: Judge = {
  name: "traefik",
  about: "Traefik follows routes that etcdctl changes",
  install: async () => {
    await etcd.install()
    await installFromConda("traefik", ["traefik=3.7"])
  },
  run: ({ folder, product, score }) =>
    withStore(product, join(folder, "store"), { size: 3, credentials: "password" }, async (store) => {
      score.note("note", `Traefik ${/\d\S*/.exec(await readOutput(["traefik", "version"]))?.[0]}`)
      await runChecks(score, folder, store)
    })
}

/** `etcdctl` as people and scripts use it. */
import { type Command, end, spawnChild } from "@distkv/harness"
import { once } from "node:events"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import type { Judge } from "../Judge.ts"
import { etcdctl as makeCommand } from "../stores/Etcd.ts"
import type { Store } from "../stores/Store.ts"
import { defineQuestions, type Note } from "./Questions.ts"

/** Replaces ids, times, ports and hashes. Of the client's log, only errors stay. */
const normalize = (output: string): string =>
  output
    .replace(/^\{"level".*?(?:"error":"(.*)")?\}\n/gm, (_, error?: string) => error === undefined ? "" : `${error}\n`)
    .replace(/"(cluster_id|member_id|raft_term)":\d+,?/g, "")
    .replace(/\b[0-9a-f]{8,16}\b/g, "<id>")
    .replace(/127\.0\.0\.1:\d+/g, "<address>")
    .replace(/took = [\d.]+\S+|remaining\(\d+s\)/g, "<time>")
    .replace(/(?<=<address>, )(<id>|\d+)$/gm, "<hash>")

const launch = (command: Command, input = "") => {
  const child = spawnChild(command, { stdio: "pipe", timeout: 30_000, killSignal: "SIGKILL" })
  const printed = { out: "", err: "" }
  child.stdout?.setEncoding("utf8").on("data", (text: string) => printed.out += text)
  child.stderr?.setEncoding("utf8").on("data", (text: string) => printed.err += text)
  child.stdin?.end(input)
  const closed = once(child, "close")
  return {
    finish: async (): Promise<string> => {
      await closed
      return `${printed.out}${printed.err}exit ${child.exitCode}`
    },
    /** For a command that does not end by itself. */
    readLines: async (lines: number): Promise<string> => {
      while (printed.out.split("\n").length <= lines && child.exitCode === null && !child.killed) await sleep(20)
      return printed.out + printed.err
    },
    stop: () => end(child)
  }
}

const ask = async (store: Store, note: Note): Promise<void> => {
  const start = (line: string, input?: string) =>
    launch(makeCommand(store, ...line.split(" ").map((word) => word === "''" ? "" : word)), input)
  const record = (question: string, output: string): void =>
    note(question, `etcdctl ${question}`, JSON.stringify(normalize(output)))
  const run = async (...lines: ReadonlyArray<string>): Promise<void> => {
    for (const line of lines) record(normalize(line), await start(line).finish())
  }

  await run("put a 1", "put a 2 --prev-kv", "get a", "get a -w json", "put b 3", "put c 4", "get a c")
  await run("get --prefix ''", "get --from-key b --keys-only")
  record(
    "get --count-only",
    (await start("get --prefix '' --count-only -w fields").finish()).replace(/.*(ID|Term)" .*\n/g, "")
  )
  await run("get --prefix '' --sort-by=MODIFY --order=DESCEND --limit 1", "get a --rev 2")
  await run("del b --prev-kv", "del none", "del --prefix ''")
  for (const question of ["txn", "txn, again"]) {
    record(question, await start("txn", `version("x") = "0"\n\nput x 1\n\nget x\n\n`).finish())
  }

  const [, id] = (await start("lease grant 60").finish()).split(" ")
  await run(`put l 1 --lease ${id}`, `lease timetolive ${id} --keys`, `lease keep-alive --once ${id}`, "lease list")
  await run(`lease revoke ${id}`, "get l")

  const watch = start("watch --prefix w --rev 1")
  await run("put w1 1", "del w1")
  record("watch", await watch.readLines(6))
  await watch.stop()

  await run("lock mutex echo held")
  const [candidate, observer] = [start("elect el me"), start("elect -l el")]
  record("elect", await candidate.readLines(2))
  record("elect -l", await observer.readLines(2))
  await Promise.all([candidate.stop(), observer.stop()])

  await run("compaction 5", "compaction 5 --physical", "get x --rev 2")
  await run("endpoint health", "member list", "endpoint hashkv", "alarm list", "defrag")
  record("endpoint status", (await start("endpoint status -w fields").finish()).replace(/(?<!"Revision") : .*/g, ""))
  await run("user list", "auth enable")
  record("snapshot save", (await start(`snapshot save ${join(store.folder, "s")}`).finish()).replace(store.folder, ""))
}

export const etcdctl: Judge = defineQuestions("etcdctl", "commands of etcdctl, beside etcd", [{ name: "etcdctl", ask }])

/** Plays one cell of the table in `EntryScripts.ts`, with tini or `distkv run` as process 1. */
import type { Command } from "@distkv/harness"
import { setTimeout as sleep } from "node:timers/promises"
import { expect } from "vitest"
import { chooseStatus, entryScripts, type Event, helper, predict, service, signals } from "./EntryScripts.ts"
import { listChildren, Project } from "./Project.ts"

export type Kind = keyof typeof entryScripts

/** No event tells that a signal has reached nobody else. So a surplus one gets this time to show. */
const quietMs = 500

const files: Readonly<Record<string, string>> = {
  "package.json": JSON.stringify({ scripts: { start: service } }),
  // The service writes to the container's output, which outlasts supervisord.
  "supervisord.conf":
    `[supervisord]\nnodaemon=true\nchildlogdir=.\n[program:service]\nautorestart=false\nstartsecs=0\n` +
    `command=/bin/sh -c "exec ${service} > /proc/1/fd/1"\n`
}

/** `debian` begins a command that finds tini and supervisord. */
export const expectTableCell = async (
  init: "tini" | "distkv run",
  kind: Kind,
  event: Event,
  debian: Command | [] = []
): Promise<void> => {
  const script = entryScripts[kind]
  const expected = predict(script, event, init === "tini")
  const project = new Project({ ...files, "entry.sh": `${script.text}\n` })
  const program = init === "tini" ? "$($DEBIAN which tini)" : init
  const run = project.start(
    `ulimit -c 0; exec > >(cat); exec unshare -rpf --mount-proc --kill-child setsid ${program} -- ./entry.sh < /dev/null`,
    { SIGNALS: signals.join(" "), DEBIAN: debian.join(" ") }
  )
  const hasHelper = script.text.includes(helper)
  await run.awaitService()
  if (hasHelper) await run.awaitService("helper")
  const first = listChildren(run.pid).at(-1)!
  const command = listChildren(first).at(-1)!

  if (event.startsWith("SIG")) {
    process.kill(first, event)
    for (const name of ["service", "helper"] as const) {
      for (const signal of expected[name]) await run.awaitText(new RegExp(`${name} got ${signal}`))
    }
    await (expected.finishes ? sleep(quietMs) : run.ended())
  }
  const listSignals = (name: string): ReadonlyArray<string> =>
    run.signals.filter((line) => line.startsWith(name)).map((line) => line.split(" ")[2]!).toSorted()
  const delivered = { service: listSignals("service"), helper: listSignals("helper") }

  if (event === "SIGTSTP") process.kill(command, "SIGCONT")
  project.write({ "service.finish": String(chooseStatus(event)) })
  if (expected.finishes) await run.awaitText(/service has finished/)
  // supervisord outlives its programs. After SIGHUP, it must first have started again.
  if (kind === "supervisord" && event === "SIGHUP") await run.awaitText(/service runs as.*service runs as/s)
  if (kind === "supervisord" && expected.status === 0 && !/TERM|INT|QUIT/.test(event)) process.kill(first, "SIGTERM")
  // Unlike tini, `distkv run` takes the helper of a command that has ended well for a daemon.
  if (hasHelper && init !== "tini" && event === "a clean exit") {
    await run.awaitText(/Redis serves until its children have/)
    project.write({ "helper.finish": "0" })
  }
  const status = await run.ended()
  expect({ init, status, ...delivered, finishes: run.stdout.includes("service has finished") }).toEqual({
    init,
    ...expected
  })
}

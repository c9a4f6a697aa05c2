/** The unit under a real systemd, on three machines in the guest. */
import assert from "node:assert/strict"
import { oldRelease } from "../guest/Disk.ts"
import type { Guest } from "../guest/Guest.ts"
import { repeatableStep } from "../Run.ts"
import { quote, repeatUntil, withLogs } from "./Machine.ts"
import { readCommands } from "./Manual.ts"
import { checkReplace, checkRestart, checkRunbooks, runbookNames } from "./Runbooks.ts"
import { awaitReady, expectSameCluster, get, type Name, names, type Servers } from "./Servers.ts"

const on = (name: Name, script: string): string => `ssh ${name} ${quote(`set -e; cd deploy\n${script}`)}`
const onAll = (script: string): string => names.map((name) => on(name, script)).join("\n")
const show = (property: string): string => `systemctl show --value --property ${property} distkv`
const exitedWithZero = /code=exited ; status=0\b/

/** Stands in for `npm install --global`, which has run before the guest started. */
const linkProgram = (age: "old" | "new"): string => `ln -sfn /opt/${age}/local/bin /usr/local/bin`

/** Both programs may have the same version, so the path of their Node tells them apart. */
const expectProgram = (age: "old" | "new"): string =>
  onAll(`[ $(readlink /proc/$(${show("MainPID")})/exe) = /opt/${age}/local/bin/node ]`)

const installOld = `${linkProgram("old")}
  install -D -m 600 -t /etc/distkv secrets/secret secrets/operator-token /opt/old/systemd/distkv.env
  install -m 644 /opt/old/systemd/distkv.service /etc/systemd/system
  systemctl enable --now distkv`

const upgrade = `${linkProgram("new")}
  install -m 644 systemd/distkv.service /etc/systemd/system
  systemctl daemon-reload`

const uninstall = `systemctl disable --now distkv
  rm -r /etc/distkv /etc/systemd/system/distkv.service /var/lib/distkv /var/lib/private /usr/local/bin
  systemctl daemon-reload`

const checkSignals = async (servers: Servers): Promise<void> => {
  const run = (script: string) => servers.run(on("kv1", script))
  await repeatableStep("systemctl restart returns as soon as the replica is ready", async () => {
    await servers.run(`${on("kv1", "systemctl restart distkv")}\n${get(servers, "kv1", "/readyz")}`)
    assert.match(await run(show("ExecStartPost")), exitedWithZero)
  })
  await repeatableStep("a reload during the start or after it does not end the replica", async () => {
    const pid = await run(`systemctl stop distkv; systemctl start --no-block distkv
      ${repeatUntil(`[ $(${show("MainPID")}) != 0 ]`)}
      ${show("MainPID")}
      [ $(${show("ActiveState")}) = activating ]
      systemctl reload distkv`)
    await awaitReady(servers)
    assert.equal(await run(`systemctl reload distkv; sleep 3; ${show("MainPID")}`), pid)
  })
  await repeatableStep("systemd starts a killed replica again", () =>
    expectSameCluster(servers, async () => {
      await run(`systemctl kill --signal KILL distkv; ${repeatUntil(`[ $(${show("NRestarts")}) != 0 ]`)}`)
      await awaitReady(servers)
    }))
}

export const checkUnit = (guest: Guest): Promise<void> => {
  const { functions, ...runbooks } = readCommands("runbooks.md", "systemd", ["functions", ...runbookNames])
  const { install } = readCommands("standalone-servers.md", "systemd", ["install"])
  const servers: Servers = {
    prefix: guest.prefix,
    run: (script) => guest.run(functions + script),
    reach: (name, program, path) => `nsenter --net=/run/netns/${name} ${program} http://127.0.0.1:11000${path}`,
    kill: (name) => on(name, "systemctl kill --signal KILL distkv; systemctl stop distkv"),
    printStart: (name) => on(name, show("ExecMainStartTimestampMonotonic"))
  }
  return withLogs(guest, onAll("journalctl --unit distkv --lines 30"), async () => {
    await repeatableStep(`three machines run the unit and the program of ${oldRelease}`, async () => {
      await guest.run(`start-machines\n${onAll(installOld)}`)
      await awaitReady(servers)
    })
    await repeatableStep("they keep their data through the upgrade of both", async () => {
      await guest.run(`${expectProgram("old")}\n${onAll(upgrade)}`)
      await checkRestart(servers, runbooks.restart)
      await guest.run(expectProgram("new"))
    })
    await checkRunbooks(servers, runbooks)
    await repeatableStep("the manual's commands install the successor of a machine", () => {
      const standIns = `npm() { [ -f "\${!#}" ]; ${linkProgram("new")}; }; EDITOR=true`
      return checkReplace(servers, on("kv3", [uninstall, standIns, install].join("\n")))
    })
    await checkSignals(servers)
    await repeatableStep("each unit stops with success", async () => {
      // The unit's result would also be "success" if the signal had simply killed the process.
      for (const name of names) {
        assert.match(await guest.run(on(name, `systemctl stop distkv; ${show("ExecStart")}`)), exitedWithZero)
      }
      await guest.run(`systemctl stop ${names.join(" ")}`)
    })
  })
}

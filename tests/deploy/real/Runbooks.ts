/** What the manual's four runbooks must achieve, on any platform. */
import assert from "node:assert/strict"
import { repeatableStep } from "../Run.ts"
import { awaitVoters, expectKey, expectSameCluster, get, names, put, type Servers, writeKey } from "./Servers.ts"

/** In the order of the page. */
export const runbookNames = ["restart", "replace", "restore", "recover"] as const

/** When a runbook ends, all servers must be ready without any further wait. */
const follow = async (servers: Servers, runbook: string): Promise<void> => {
  await servers.run([runbook, ...names.map((name) => get(servers, name, "/readyz"))].join("\n"))
}

export const checkRestart = (servers: Servers, runbook: string): Promise<void> =>
  expectSameCluster(servers, async () => {
    const readStarts = () => Promise.all(names.map((name) => servers.run(servers.printStart(name))))
    const before = await readStarts()
    const write = names.map((name) => put(servers, name, "meanwhile")).join(" || ")
    await follow(servers, `(${runbook}) &\nwhile [ -d /proc/$! ]; do ${write}; sleep 1; done\nwait $!`)
    for (const [i, start] of (await readStarts()).entries()) assert.notEqual(start, before[i])
  })

export const checkReplace = async (servers: Servers, runbook: string): Promise<void> => {
  const [before, key] = [await awaitVoters(servers), await writeKey(servers)]
  await follow(servers, runbook)
  await expectKey(servers, key)
  const after = await awaitVoters(servers)
  assert.equal(after.cluster, before.cluster)
  assert.deepEqual(after.nodes.map((id) => before.nodes.includes(id)), [true, true, false])
}

export const checkRestore = async (servers: Servers, runbook: string): Promise<void> => {
  const [before, key] = [await awaitVoters(servers), await writeKey(servers)]
  await servers.run(`rm -f monday.backup
    ${servers.reach("kv1", "distkv backup monday.backup --token-file secrets/operator-token --endpoint", "")}
    distkv verify monday.backup`)
  const later = await writeKey(servers)
  await follow(servers, runbook)
  await expectKey(servers, key)
  for (const name of names) await assert.rejects(servers.run(get(servers, name, `/v1/kv/${later}`)), /error: 404/)
  assert.notEqual((await awaitVoters(servers)).cluster, before.cluster)
  await writeKey(servers)
}

export const checkRecover = async (servers: Servers, runbook: string): Promise<void> => {
  const [before, key] = [await awaitVoters(servers), await writeKey(servers)]
  await servers.run(`${servers.kill("kv1")}\n${servers.kill("kv3")}`)
  await assert.rejects(servers.run(put(servers, "kv2", "without-quorum")), /error: 50[34]/)
  await follow(servers, runbook)
  await expectKey(servers, key)
  assert.notEqual((await awaitVoters(servers)).cluster, before.cluster)
  await writeKey(servers)
}

export const checkRunbooks = async (
  servers: Servers,
  { recover, replace, restart, restore }: Readonly<Record<typeof runbookNames[number], string>>
): Promise<void> => {
  await repeatableStep("the runbook restarts all three, while writes succeed", () => checkRestart(servers, restart))
  await repeatableStep("the runbook replaces a node", () => checkReplace(servers, replace))
  await repeatableStep("the runbook restores a backup", () => checkRestore(servers, restore))
  await repeatableStep("the runbook recovers from a lost quorum", () => checkRecover(servers, recover))
}

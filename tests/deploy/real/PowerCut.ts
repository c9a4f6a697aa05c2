/** Cuts the guest's power while the three servers of Compose take writes. */
import assert from "node:assert/strict"
import type { Guest } from "../guest/Guest.ts"
import { repeatableStep } from "../Run.ts"
import { withComposeServers } from "./ComposeServers.ts"
import { awaitReady, expectSameCluster, get, names, type Servers } from "./Servers.ts"

const cutUnderWrites = async (guest: Guest, servers: Servers): Promise<void> => {
  const prefix = `cut${Date.now()}`
  const output = `${guest.start(`touch ${prefix}; sync; node programs/writeKeys.ts ${prefix}`)} out `
  await guest.awaitLines(output, 300)
  await guest.cutPower()
  const acknowledged = guest.readLines(output)
  await guest.boot()
  await awaitReady(servers)
  const unsynced = Number(await guest.run(`wc -l < ${prefix}`))
  assert(unsynced < acknowledged.length, "the cut shows nothing, since even a file without a sync has lost nothing")
  for (const name of names) {
    const found = await servers.run(get(servers, name, `/v1/kv?prefix=${prefix}&keysOnly=true&limit=9999`))
    assert.deepEqual(acknowledged.filter((key) => !found.includes(`"${key}"`)), [], `${name} has lost writes`)
  }
  console.log(`        each server has all ${acknowledged.length} keys, and a file without a sync has ${unsynced}`)
}

export const checkPowerCut = (guest: Guest): Promise<void> =>
  withComposeServers(guest, (servers) =>
    repeatableStep(
      "a power cut loses no acknowledged write",
      () => expectSameCluster(servers, () => cutUnderWrites(guest, servers))
    ))

/** Cuts the guest's power while the three servers of Compose take writes. */
import assert from "node:assert/strict"
import type { Guest } from "../guest/Guest.ts"
import { repeatableStep } from "../Run.ts"
import { withComposeServers } from "./ComposeServers.ts"
import { awaitReady, expectKeys, expectSameCluster, type Servers } from "./Servers.ts"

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
  await expectKeys(servers, prefix, acknowledged)
  console.log(`        each server has all ${acknowledged.length} keys, and a file without a sync has ${unsynced}`)
}

export const checkPowerCut = (guest: Guest): Promise<void> =>
  withComposeServers(guest, (servers) =>
    repeatableStep(
      "a power cut loses no acknowledged write",
      () => expectSameCluster(servers, () => cutUnderWrites(guest, servers))
    ))

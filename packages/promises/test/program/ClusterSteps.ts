/** The node and its cluster. A node in memory can have no peers, so changes of the membership are all refused. */
import { type Steps, takeAll, type Tools } from "./Step.ts"

export const clusterSteps: Steps = {
  status: async ({ kv, see }) => {
    await see(kv.awaitReady({ timeout: "60s" }))
    // The second round shows whether the first one's results were the node's own objects.
    for (let round = 0; round < 2; round++) {
      const { members, ready, revision, role } = await kv.status()
      await see({ ready, revision, role })
      await see([...members, ...await kv.members.list()].map(({ standing }) => standing))
      await see(JSON.stringify(await kv.metrics()).includes("overwritten"))
    }
  },

  members: async ({ draw, kv, kv: { members }, see }) => {
    const { address, id, publicKey } = (await members.list())[0]!
    await see(members.add({ id: "", address, publicKey }, draw.options()))
    await see(kv.join("", draw.options()))
    await see(members.updateAddress(id, "", draw.options()))
    for (const target of [id, "nobody"]) {
      await see(members.promote(target, draw.options()).then(({ standing }) => standing))
      await see(members.demote(target, draw.options()))
      await see(members.remove(target, draw.options()))
      await see(kv.transferLeadership(target, draw.options()).then(({ leader }) => leader === id))
    }
  },

  snapshot: async ({ draw, kv, own, see }) => {
    const value = draw.bytes(100)
    await kv.set(own, value)
    await see(Buffer.concat(await takeAll(kv.snapshot(draw.options()))).includes(Buffer.from(value)))
  }
}

export const closeStore = async ({ kv, own, see }: Tools): Promise<void> => {
  await see(takeAll(kv.entries({ prefix: "k/" })))
  const { signal } = await kv.lock(own)
  await see(Promise.all([kv.stopped(), kv.close({ timeout: "60s" }), kv[Symbol.asyncDispose]()]))
  await see(signal.reason)
  await see(kv.get(own))
}

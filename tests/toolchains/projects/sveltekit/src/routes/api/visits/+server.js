import { kv } from "../../../lib/server/kv.js"

const counters = kv.collection("counters/")

export const POST = async () => {
  const { value } = await counters.update("visits", (visits) => visits + 1, { initial: 0 })
  return Response.json({ visits: value })
}

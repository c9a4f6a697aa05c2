import { kv } from "../../../lib/kv"

const counters = kv.collection<number>("counters/")

export const POST = async (): Promise<Response> => {
  const { value } = await counters.update("visits", (visits) => visits + 1, { initial: 0 })
  return Response.json({ visits: value })
}

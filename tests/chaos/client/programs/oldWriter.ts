/** Sets a key, and prints the error if that fails. It also runs with the client of the last release. */
import { connect, DistKvError } from "distkv/promises"

const [endpoint = "", key = "", value = ""] = process.argv.slice(2)

await using kv = await connect({ endpoints: [endpoint] })
await kv.set(key, value).catch((error: unknown) => {
  if (!(error instanceof DistKvError)) throw error
  console.error(`${error.code}, applied: ${error.applied}: ${error.message}`)
  process.exitCode = 1
})

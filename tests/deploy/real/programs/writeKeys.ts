/** Writes to the servers of Compose. It prints each acknowledged key, and adds it to a file that it never syncs. */
import { appendFileSync, readFileSync } from "node:fs"

const [prefix = ""] = process.argv.slice(2)
const headers = { authorization: `Bearer ${readFileSync("secrets/operator-token", "utf8").trim()}` }
let next = 0

await Promise.all([11001, 11002, 11003, 11001, 11002, 11003].map(async (port) => {
  while (next < 5000) {
    const key = `${prefix}-${next++}`
    const reply = await fetch(`http://127.0.0.1:${port}/v1/kv/${key}`, { method: "PUT", headers, body: key.repeat(99) })
    const text = await reply.text()
    if (reply.ok) {
      appendFileSync(prefix, `${key}\n`)
      console.log(key)
    } else console.error(text)
  }
}))

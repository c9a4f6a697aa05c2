/** A service that counts visits, and adds a bonus that it fetches. `Explore.slow.test.ts` runs it as a program. */
import { open } from "@distkv/promises"
import { createServer } from "node:http"

const kv = await open({ dataDir: "./never-created" })

export const release: string | undefined = process.env["RELEASE"]

const visit = async (): Promise<number> => {
  const by = Number(await (await fetch("http://bonus.invalid/")).text())
  return (await kv.increment("visits", { by })).value
}

createServer((_, response) => {
  visit().then((count) => response.end(String(count)), () => response.writeHead(503).end())
}).listen(3000, "127.0.0.1")

/** The service without a framework or a signal handler. With `--throw`, it is a bad release. */
import { createServer } from "node:http"
import { flushCompileCache } from "node:module"
import { hostname } from "node:os"
import { text } from "node:stream/consumers"
import { answer, kv, startWork } from "./store.mjs"

flushCompileCache()
startWork()
if (process.argv.includes("--throw")) {
  const key = `w-${hostname()}`
  await kv.set(key, key)
  throw new Error(`a bad release has written ${key}`)
}

createServer((request, response) =>
  void text(request).then((body) => answer(request.url, body)).then(
    (result) => response.end(JSON.stringify(result)),
    ({ message }) => response.writeHead(500).end(message)
  )
).listen(3000)

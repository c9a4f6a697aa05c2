/** Locks a directory, and prints `locked` or the error. With `hold`, it reads all files there, and keeps the lock. */
import { Effect } from "effect"
import { readdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { lockDirectory } from "../../src/directory/DirectoryLock.ts"

const [directory = "", mode] = process.argv.slice(2)

await Effect.runPromise(Effect.scoped(Effect.gen(function*() {
  const result = yield* Effect.match(lockDirectory(directory), {
    onSuccess: () => "locked",
    onFailure: ({ message }) => message
  })
  for (const name of mode === "hold" ? readdirSync(directory) : []) readFileSync(join(directory, name))
  process.stdout.write(`${result}\n`)
  if (mode === "hold") yield* Effect.sleep("5 minutes")
})))

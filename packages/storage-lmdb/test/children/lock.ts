/** Locks a directory, and prints `locked` or the error. */
import { Effect } from "effect"
import { lockDirectory } from "../../src/directory/DirectoryLock.ts"

const locked = Effect.match(lockDirectory(process.argv[2]!), {
  onSuccess: () => "locked",
  onFailure: ({ message }) => message
})
process.stdout.write(await Effect.runPromise(Effect.scoped(locked)))

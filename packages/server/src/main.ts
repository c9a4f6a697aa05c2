/** The entry point of the program. */
import { runMain } from "./cli/Program.ts"
import { claimThread } from "./options/OwnThread.ts"

claimThread()
runMain(process.argv.slice(2))

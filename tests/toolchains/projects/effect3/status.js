// Asks the node that `register` has started, with the command of the same package.
import { execFileSync } from "node:child_process"

execFileSync("distkv", ["status", "--data-dir", "raft"], { stdio: "inherit" })

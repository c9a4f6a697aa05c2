/** Writes after its bucket has gone, without waiting for it, and ends in the way that its first argument names. */
import { renameSync, writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { open } from "./built.ts"

const [how, dataDir, backup] = process.argv.slice(2) as [string, string, string]
const kv = await open({ dataDir, backup, backupInterval: "1s", ephemeral: true, takeoverAfter: "never" })
renameSync(fileURLToPath(backup), `${fileURLToPath(backup)}.away`)
writeFileSync(fileURLToPath(backup), "")
await kv.set("invoice", "sent")
if (how === "exit") process.exit(0)
else if (how === "close") await kv.close()
else process.once("SIGTERM", () => undefined).kill(process.pid, "SIGTERM")

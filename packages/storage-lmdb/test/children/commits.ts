/** Sets many rows to the number of the round, again and again. With `exit`, it exits during its third commit. */
import { realDisk } from "../../src/io/Disk.ts"
import { FailStop } from "../../src/io/Failure.ts"
import { Batch, Environment } from "../../src/lmdb/Environment.ts"
import { openRoot } from "../../src/lmdb/Opening.ts"

const [path = "", mode] = process.argv.slice(2)
const fail = (): never => process.exit(9)
let round = 0
const commit: typeof realDisk.commit = (run) => {
  if (mode === "exit" && round === 3) setTimeout(() => process.exit(0), 1)
  return run()
}
const options = { path, name: "state", failStop: new FailStop(), commitTimeoutMs: 60_000, abandoned: fail, warn: fail }
const environment = new Environment(openRoot(path), { ...options, disk: { ...realDisk, commit } })
for (round = 1; round < 1000; round++) {
  const batch = Object.defineProperty(new Batch(), "isScattered", { value: true })
  for (let i = 0; i < 6000; i++) batch.put(environment.rows("a"), Buffer.from(String(i)), Buffer.from(String(round)))
  await environment.commit(batch)
  process.stdout.write(`${round}\n`)
}

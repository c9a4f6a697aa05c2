/** Opens an environment without the directory's lock, as LMDB's own tools do, and prints its readers. */
import { openRoot } from "../../src/lmdb/Opening.ts"

const root = openRoot(process.argv[2]!)
process.stdout.write(root.readerList())
await root.close()

/** One store of each kind, for the tests of a file. */
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { afterAll, beforeAll, describe } from "vitest"
import { connect, type DistKv, type NodeOptions, open, type StartOptions } from "../src/index.ts"
import { User } from "./sharing/User.ts"

const kindsOnDisk = ["disk", "thread", "frames", "HTTP", "shared", "attached"]

/**
 * Declares the tests once for each kind. They share its store, so each needs keys of its own. A store in memory takes
 * no `nodeOptions`, and is left out with them.
 */
export const forEachKind = (
  declare: (store: () => DistKv, kind: string) => void,
  logs: Pick<StartOptions, "log" | "logLevel"> = { logLevel: "none" },
  nodeOptions?: Pick<NodeOptions, "settings">
): void =>
  describe.each(nodeOptions ? kindsOnDisk : ["memory", ...kindsOnDisk])("%s", (kind) => {
    const stores: Array<DistKv> = []
    let dataDir = ""
    let owner: User | undefined
    beforeAll(async () => {
      dataDir = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-promises-"))
      const isRemote = kind === "frames" || kind === "HTTP"
      const shared = kind === "shared" || kind === "attached"
      if (kind === "attached") await (owner = new User()).open({ dataDir, ...nodeOptions })
      const onDisk = { dataDir, shared, thread: kind === "thread", http: isRemote && { port: 0 } }
      const node = await open({ ...kind === "memory" ? { memory: true } : onDisk, ...nodeOptions, ...logs })
      stores.push(node)
      if (isRemote) {
        stores.unshift(await connect({ endpoints: [node.url!], webSocket: kind === "frames", ...logs }))
      }
    }, 120_000)
    afterAll(async () => {
      for (const store of stores) await store.close()
      await owner?.exit()
      fs.rmSync(dataDir, { recursive: true, force: true })
    }, 60_000)
    declare(() => stores[0]!, kind)
  })

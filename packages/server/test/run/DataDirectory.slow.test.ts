/**
 * Commands without `--data-dir` find the directory of `run`, and the commands that start nodes name unused settings.
 */
import { drawPort } from "@distkv/harness"
import { LmdbStorage } from "@distkv/storage-lmdb"
import { ConfigProvider, Effect } from "effect"
import { once } from "node:events"
import { existsSync } from "node:fs"
import { createServer } from "node:net"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { findRunningNode } from "../../src/cli/DataDirectory.ts"
import { NoticeReporter } from "../../src/cli/Notices.ts"
import { patienceMs, Project } from "./Project.ts"

describe.runIf(process.platform === "linux")("a project with .env", { timeout: 3 * patienceMs }, () => {
  it("restores and verifies where run serves, and keeps ./raft for a drill beside that store", async () => {
    const project = new Project()
    await project.run(
      "distkv run --data-dir old -- sh -c 'distkv set k v --data-dir old; distkv backup b --data-dir old'"
    )
    project.write({ ".env": "DISTKV_DATA_DIR=data\nDISTKV_NODE_ID=n1\nDISTKV_REDIS=${UNUSED}\n" })
    const restored = await project.run("distkv restore b", { DISTKV_REDIS: undefined })
    expect(restored.stderr).toContain("using the data directory data, with DISTKV_DATA_DIR and DISTKV_NODE_ID from")
    expect((await project.run("distkv run -- distkv get k --data-dir data")).stdout).toBe("v")
    const verified = await project.run("distkv verify --json")
    expect([verified.status, JSON.parse(verified.stderr).code, project.has("raft")]).toEqual([0, "Notice", false])
    for (const command of ["restore b", "verify"]) {
      const { status, stderr } = await project.run(`distkv ${command}`)
      expect([status, project.has("raft/identity.json")]).toEqual([0, true])
      expect(stderr).toMatch(/using \.\/raft, although DISTKV_DATA_DIR in .* is data/)
    }
  })

  it("has its node called by a command, unless another server has the default address", async () => {
    const project = new Project({ ".env": "DISTKV_DATA_DIR=data" })
    const [port, data] = [await drawPort(), join(project.folder, "data")]
    const find = async (folder: string, env: Record<string, string> = {}) => {
      const notices: Array<string> = []
      const found = await findRunningNode(`http://127.0.0.1:${port}`, folder).pipe(
        Effect.provideService(NoticeReporter, (line) => Effect.sync(() => void notices.push(line))),
        Effect.provide(ConfigProvider.layer(ConfigProvider.fromEnv({ env }))),
        Effect.runPromise
      )
      return [found, ...notices]
    }
    expect(await find(project.folder)).toEqual([undefined])
    await project.start("exec distkv run -- node service.mjs").awaitService()
    expect(await find(project.folder)).toEqual([data, expect.stringMatching(/^calling the node in .*\.env\)$/)])
    expect(await find(data, { DISTKV_DATA_DIR: data })).toEqual([data, `calling the node in ${data} (DISTKV_DATA_DIR)`])
    const other = createServer((socket) => socket.destroy()).listen(port, "127.0.0.1")
    onTestFinished(() => void other.close())
    await once(other, "listening")
    expect(await find(project.folder)).toEqual([undefined, expect.stringContaining(`add --data-dir ${data}`)])
  })

  it("keeps the default address beside a node that has neither a socket nor HTTP", async () => {
    const { folder } = new Project()
    const found = await findRunningNode(`http://127.0.0.1:${await drawPort()}`, folder).pipe(
      Effect.provide(LmdbStorage.layer({ directory: join(folder, "raft") })),
      Effect.runPromise
    )
    expect(found).toBeUndefined()
  })

  it.each([
    ["run -- true", { DISTKV_PEER: "127.0.0.1:1" }, "The nearest name is DISTKV_PEERS"],
    ["start", { DISTKV_PEER: "127.0.0.1:1" }, "The nearest name is DISTKV_PEERS"],
    ["run -- true", { NODE_ENV: "production" }, "ignores DISTKV_BACKUP"],
    ["run -- true", { DISTKV_SECRET: "s".repeat(32) }, "a secret but no peers"],
    ["run -- true", { DISTKV_BOOTSTRAP: "false" }, "is off, but without peers"]
  ])("gets no store from %s with %o", async (command, env, reason) => {
    const project = new Project({ ".env.production": "DISTKV_BACKUP=file:///dev/null/none" })
    const { status, stderr } = await project.run(`distkv ${command}`, env)
    expect(stderr).toContain(reason)
    expect(status).not.toBe(0)
    expect(existsSync(join(project.folder, "raft", "identity.json"))).toBe(false)
  })

  it("is told of each setting that run or start does not use, once and without its value", async () => {
    const project = new Project({
      ".env": "DISTKV_VERSION=hunter2\nDISTKV_REDIS_PASSWORD=\nDISTKV_DATA_DIR=data",
      ".env.production": "DISTKV_SECRET=hunter2"
    })
    const listWarnings = (log: string) =>
      log.match(/(?<=WARN +)(DISTKV_\w+ (is|has no) \w+|the node ignores \w+)|hunter2/g)
    expect(listWarnings((await project.run("distkv run -- true")).stderr)).toEqual([
      "DISTKV_REDIS_PASSWORD is empty",
      "DISTKV_VERSION has no effect",
      "the node ignores DISTKV_SECRET"
    ])
    const node = project.start("exec distkv start --bootstrap --raft 127.0.0.1:0 --http 127.0.0.1:0", {
      DISTKV_SHARED: "true"
    })
    await node.awaitText(/ready: node/)
    expect(listWarnings(node.stderr)).toEqual(["DISTKV_SHARED has no effect", "the node ignores DISTKV_DATA_DIR"])
  })
})

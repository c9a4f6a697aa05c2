/** The program's statuses after a failed last upload, and its members that must not vote. */
import { drawPort } from "@distkv/harness"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { assert, describe, it, onTestFinished } from "vitest"
import { findFleetingMount } from "../../src/plan/FleetingDisk.ts"
import { Project } from "./Project.ts"

const withBucket = '--ephemeral --takeover-after never --backup "file://$PWD/bucket"'
const loseBucket = "mv bucket away; touch bucket"
const unsealed = /^distkv: the backup in \S+ was not sealed/m

describe.runIf(process.platform === "linux")("the program", () => {
  it("ends run with 1 if it cannot seal the bucket (I233)", async () => {
    const { status, stderr } = await new Project().run(
      `mkdir bucket; distkv run ${withBucket} -- sh -c '${loseBucket}'`
    )
    assert.strictEqual(status, 1, stderr)
    assert.match(stderr, unsealed)
  })

  it("ends start with 1 if it cannot seal the bucket (I233)", async () => {
    const project = new Project()
    const node = project.start(
      `mkdir bucket; exec distkv start --bootstrap --raft 127.0.0.1:0 --http 127.0.0.1:0 ${withBucket}`
    )
    await node.awaitText(/ready: node/)
    await project.run(loseBucket)
    node.child.kill("SIGTERM")
    assert.strictEqual(await node.ended(), 1, node.stderr)
    assert.match(node.stderr, unsealed)
  })

  it("founds no store with --voter=false, but uses a running node", async () => {
    const project = new Project()
    const { status, stderr } = await project.run("distkv run --voter=false -- true")
    assert.notStrictEqual(status, 0)
    assert.include(stderr, "needs a secret, and peers or join")
    const nested = await project.run("distkv run --voter -- distkv run --voter=false -- true")
    assert.strictEqual(nested.status, 0, nested.stderr)
  })

  it("gives a vote neither to a job nor to a replica in memory, but to a job's directory later", async ({ skip }) => {
    const [project, mounts] = [new Project(), readFileSync("/proc/self/mountinfo", "utf8")]
    skip(findFleetingMount(mounts, project.folder) !== null, "the temporary folder is not on a lasting disk")
    const inMemory = mkdtempSync("/dev/shm/distkv-")
    onTestFinished(() => rmSync(inMemory, { recursive: true }))
    const [address, env] = [`127.0.0.1:${await drawPort()}`, { DISTKV_SECRET: crypto.randomUUID() }]
    await project.start(`exec distkv run --bootstrap --raft ${address} -- node service.mjs`, env).awaitService()
    const countVoters = async (flags: string, wait: string): Promise<number | undefined> => {
      const script = `distkv run --join ${address} --raft 127.0.0.1:0 ${flags} -- sh -c '${wait}; $list'`
      const { status, stderr, stdout } = await project.run(script, {
        ...env,
        list: "distkv member list --json --data-dir raft"
      })
      assert.strictEqual(status, 0, stderr)
      return stdout.match(/"standing": ?"voter"/g)?.length
    }
    assert.strictEqual(await countVoters("--data-dir job --voter=false", "sleep 1"), 1)
    assert.strictEqual(await countVoters(`--data-dir ${inMemory}`, "sleep 1"), 1)
    assert.strictEqual(
      await countVoters("--data-dir job", 'until $list | grep -q "standing...voter.*standing...voter"; do :; done'),
      2
    )
  })
})

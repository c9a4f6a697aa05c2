/** `distkv/register` beside a service's `.env`. */
import { drawPort } from "@distkv/harness"
import { existsSync, rmSync } from "node:fs"
import { assert, expect, it } from "vitest"
import { client, Project, register } from "./Project.ts"

const count = [...register, "count.mjs"]

it("replicas whose settings are in .env form one store, also at their second start", async () => {
  const peers = [`127.0.0.1:${await drawPort()}`, `127.0.0.1:${await drawPort()}`]
  const secret = crypto.randomUUID()
  const projects = await Promise.all(peers.map((own) =>
    Project.make({
      ".env":
        `export DISTKV_PEERS="${peers.join()}"\nDISTKV_SECRET=${secret}\nDISTKV_EXPECT=2\nDISTKV_RAFT=${own}\nOTHER=1`,
      "service.mjs": `const other = process.env.OTHER ?? process.env.DISTKV_SECRET
process.loadEnvFile()
${client}
console.log(await redis.incr("n"), other)`
    })
  ))
  for (const expected of [[1, 2], [3, 4]]) {
    const services = projects.map((project) => project.start([...register, "service.mjs"]))
    await Promise.all(services.map(({ prints }) => prints("undefined")))
    assert.sameMembers(services.map(({ output }) => Number.parseInt(output.stdout)), expected)
    for (const { output } of services) {
      assert.include(output.stderr, `distkv info: replica of ${peers.join(", ")} in ./raft, with settings from .env\n`)
      assert.notMatch(output.stderr, /runs without|ignoring/)
    }
    for (const { child } of services) child.kill("SIGKILL")
    await Promise.all(services.map(({ ended }) => ended))
  }
})

it("says which store it is, and warns of settings that come later", async () => {
  const project = await Project.make({
    "late.mjs":
      'Object.assign(process.env, { DISTKV_SECRET: "sesame", DISTKV_TOKEN: "not a setting" })\nprocess.exit()',
    "later.mjs": 'setTimeout(() => process.env.DISTKV_LIMITS_VALUE_BYTES = "1MiB", 200)\nprocess.stdin.resume()'
  })
  const { stderr } = await project.run([...register, "late.mjs"])
  assert.match(
    stderr,
    /^distkv info: single node in \.\/raft\ndistkv warn: .* the program's DISTKV_SECRET, because.*\n$/
  )
  assert.notInclude(stderr, "sesame")
  await project.start([...register, "later.mjs"]).prints("without the program's DISTKV_LIMITS_VALUE_BYTES")
})

it("a store that was made without the file keeps its data and settings, until it is marked", async () => {
  const project = await Project.make()
  expect(await project.run(count)).toMatchObject({ stdout: "1\n" })
  // A stored directory may lack the mark.
  rmSync(project.path("raft/uses.dotenv"))
  for (const [i, text] of ["DISTKV_DATA_DIR=${DATA}", "DISTKV_PEERS=127.0.0.1:1", "DISTKV_DATA_DIR=other"].entries()) {
    project.write({ ".env": text })
    const warning = /distkv warn: ignoring .*DISTKV_(DATA_DIR|PEERS).* create the empty file \S+uses\.dotenv/
    expect(await project.run(count)).toMatchObject({ stdout: `${i + 2}\n`, stderr: expect.stringMatching(warning) })
  }
  assert.isFalse(existsSync(project.path("other")))
  project.write({ "raft/uses.dotenv": "" })
  const moved = { stdout: "1\n", stderr: "distkv info: single node in other, with settings from .env\n" }
  // A port that the node has chosen itself may be taken before its next start, and it would warn of that.
  const ports = { ...project.redis, DISTKV_RAFT: `127.0.0.1:${await drawPort()}` }
  expect(await project.run(count, ports)).toMatchObject(moved)
  rmSync(project.path("raft/uses.dotenv"))
  expect(await project.run(count, ports)).toMatchObject({ ...moved, stdout: "2\n" })
}, 600_000)

it.for<[string, string]>([
  ["DISTKV_PEERS=${PEERS}", "DISTKV_PEERS contains"],
  ["DISTKV_EXPECT=many", 'DISTKV_EXPECT is "many"'],
  ["DISTKV_RAFT=redis://:sesame@kv", 'DISTKV_RAFT is "***@kv"']
])("%s keeps the program from starting", async ([line, flaw]) => {
  const project = await Project.make({ ".env": `PORT=3000\n${line}` })
  const { status, stderr, stdout } = await project.run(count)
  assert.deepStrictEqual([status, stdout, existsSync(project.path("raft"))], [1, "", false])
  assert.match(stderr, /line 2 of \S+\.env: /)
  assert.include(stderr, flaw)
  assert.notInclude(stderr, "sesame")
})

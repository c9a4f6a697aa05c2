/**
 * `npm run mixed`: upgrades a cluster from an older build, node by node and under load.
 *
 * Three nodes of the older build run over real SSH and LMDB. Each in turn is stopped and restarted with the current
 * build, and one is downgraded again before the upgrade is complete. Clients write all the time. At the end, every node
 * must have every acknowledged write, and the new features must work.
 *
 * scenario: K11
 */
import {
  atExit,
  bundleProgram,
  checkOut,
  describeError,
  describeUnknownRevision,
  findCommit,
  isAlive,
  logFileFor,
  programFile,
  releases,
  shareKeys,
  type SpawnedNode,
  spawnNode,
  until,
  Violation
} from "@distkv/harness"
import { type ChildProcess, spawnSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { parseArgs } from "node:util"
import { type Build, checkWindow, expectText, type MixedCluster, type Upgrade } from "./UpgradeWindow.ts"

const [oldest = ""] = releases.keys()

const usage = `usage: npm run mixed -- [--old VERSION|COMMIT]

  --old   the build to upgrade from: ${[...releases.keys()].join(", ")} or a commit (default ${oldest}).
          It is taken from the git history, and installed with its own dependencies.`

const readRevision = (): string => {
  if (process.argv.includes("--help")) {
    console.log(usage)
    process.exit(0)
  }
  try {
    const { old } = parseArgs({ options: { old: { type: "string", default: oldest } } }).values
    if (findCommit(old) === undefined) throw new Error(describeUnknownRevision(old))
    return old
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : String(error)}\n${usage}`)
    return process.exit(2)
  }
}

interface Node {
  readonly name: string
  readonly build: Build
  readonly child: ChildProcess
  /** Empty while the node is being stopped. */
  url: string
}

interface ClusterJson {
  readonly leader: string | null
  readonly upgrade?: Upgrade
  readonly members: ReadonlyArray<{ readonly id: string; readonly voter: boolean; readonly address: string }>
}

const revision = readRevision()
const programs: Readonly<Record<Build, string>> = { new: programFile, old: checkOut(revision).program }
const oldRelease = ["0.5.0", "0.6.0", "0.7.0", "0.8.0"].find((release) => findCommit(revision) === findCommit(release))
const home = mkdtempSync(join(tmpdir(), "distkv-mixed-"))
const names = ["n1", "n2", "n3"]
const nodes = new Map<string, Node>()
const limitMs = 30_000

let keepsLogs = false
atExit(() => {
  if (!keepsLogs) rmSync(home, { recursive: true, force: true, maxRetries: 10 })
})

const fail = (message: string): never => {
  throw new Violation(message)
}

const getNode = (name: string): Node => nodes.get(name) ?? fail(`there is no node ${name}`)

/** Runs a command of `distkv` on a node's directory, and returns its output. */
const runCommand = (build: Build, name: string, ...args: ReadonlyArray<string>): string => {
  const command = [programs[build], ...args, "--data-dir", join(home, name)]
  const { status, stderr, stdout } = spawnSync(process.execPath, command, { encoding: "utf8" })
  return status === 0 ? stdout : fail(`${args.join(" ")} failed on ${name} (${build}): ${stdout}${stderr}`)
}

const spawn = (name: string, build: Build, flags: ReadonlyArray<string> = []): SpawnedNode =>
  spawnNode({
    program: [process.execPath, programs[build]],
    dataDir: join(home, name),
    flags: [
      ...["--raft", "127.0.0.1:0", "--http", "127.0.0.1:0"],
      ...["--election-timeout", "600ms", "--heartbeat", "100ms", "--disk-reserve", "0", ...flags]
    ]
  })

const request = (name: string, target: string, init: RequestInit = {}): Promise<Response> =>
  fetch(`${getNode(name).url}${target}`, { signal: AbortSignal.timeout(10_000), ...init })

const readCluster = async (name: string): Promise<ClusterJson> =>
  await (await request(name, "/v1/cluster")).json() as ClusterJson

/** Starts a node, and waits until it is a voter, knows a leader, and has applied what is committed. */
const launch = async (name: string, build: Build, flags: ReadonlyArray<string> = []): Promise<void> => {
  const { child, listening } = spawn(name, build, flags)
  nodes.set(name, { name, build, child, url: (await listening(limitMs)).http })
  await until(`${name} (${build}) is ready`, limitMs, async () => {
    for (const node of nodes.values()) if (!isAlive(node.child)) fail(`${node.name} (${node.build}) ended`)
    if (!(await request(name, "/readyz")).ok) return undefined
    const { leader, members } = await readCluster(name)
    return leader !== null && members.some(({ id, voter }) => id === name && voter) || undefined
  }, 50)
}

const stop = async (name: string): Promise<void> => {
  const node = getNode(name)
  const { build, child } = node
  node.url = ""
  child.kill("SIGTERM")
  await until(`${name} (${build}) stops`, 10_000, () => !isAlive(child) || undefined)
  if (child.exitCode !== 0) fail(`${name} (${build}) stopped with ${child.exitCode ?? child.signalCode}`)
}

const acknowledged = new Map<string, string>()
const clients = [0, 1, 2]
const load = { isOver: false, interruptions: 0, failed: 0, longestGapMs: 0 }

/** Writes new keys through the running nodes in turn, and records the acknowledged ones. */
const write = async (client: number): Promise<void> => {
  let last = performance.now()
  for (let i = 0; !load.isOver; i++) {
    const running = [...nodes.values()].filter(({ url }) => url !== "")
    const { name } = running[(client + i) % running.length]!
    const key = `c${client}-${i}`
    const reply = await request(name, `/v1/kv/${key}?timeout=3s`, { method: "PUT", body: `${i}` }).catch(() => null)
    if (reply?.ok) {
      acknowledged.set(key, `${i}`)
      load.longestGapMs = Math.max(load.longestGapMs, performance.now() - last)
      last = performance.now()
    } else load.failed++
  }
}

/** Restarts a node with another build. Writes must succeed in every mix of builds. */
const restart = async (name: string, build: Build): Promise<void> => {
  const { leader } = await readCluster(name)
  load.interruptions++
  await stop(name)
  await launch(name, build)
  const goal = acknowledged.size + 50
  await until(`writes succeed with ${name} on the ${build} build`, 10_000, () => acknowledged.size >= goal || undefined)
  const mix = names.map((one) => `${one} ${getNode(one).build}`).join(", ")
  console.log(`${mix}: ok (${name} was ${leader === name ? "the leader" : "a follower"}), ${acknowledged.size} writes`)
}

const transfer = async (to: string): Promise<void> => {
  load.interruptions++
  const reply = await request("n1", "/v1/cluster/transfer", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ to })
  })
  if (!reply.ok) fail(`the transfer of leadership to ${to} failed: ${await reply.text()}`)
}

/** Calls that 0.1.0 does not support. The delete changes nothing, since no key has this prefix. */
const laterCalls: ReadonlyArray<readonly [description: string, target: string, init: RequestInit]> = [
  ["a range delete with a limit", "/v1/kv?prefix=none/&limit=1", { method: "DELETE" }],
  ["a set with a time to live", "/v1/kv/timed?ttl=100ms&timeout=1s", { method: "PUT", body: "" }]
]

const listAcceptedCalls = async (name: string): Promise<string> => {
  const replies = await Promise.all(laterCalls.map(([, target, init]) => request(name, target, init)))
  return laterCalls.filter((_, i) => replies[i]?.ok).map(([description]) => description).join(", ")
}

/** Watches the key with a time to live from this revision on, until it has expired. */
const waitForExpiry = async (name: string, since: number): Promise<void> => {
  const { body } = await request(name, `/v1/watch?key=timed&sinceRevision=${since}`)
  let seen = ""
  for await (const text of body?.pipeThrough(new TextDecoderStream()) ?? []) {
    if ((seen += text).includes(`"type":"expire"`)) return
  }
  fail(`a watch on ${name} ended without the expiry: ${seen}`)
}

const audit = async (name: string): Promise<void> => {
  const found = new Map<string, string>()
  let after = ""
  while (true) {
    const reply = await request(name, `/v1/kv?limit=1000${after}`)
    if (!reply.ok) fail(`${name} cannot list its keys: ${await reply.text()}`)
    const page = await reply.json() as {
      readonly more: boolean
      readonly entries: ReadonlyArray<{ readonly key: string; readonly value: string }>
    }
    for (const { key, value } of page.entries) found.set(key, Buffer.from(value, "base64").toString())
    if (!page.more) break
    after = `&after=${encodeURIComponent(page.entries.at(-1)?.key ?? "")}`
  }
  for (const [key, value] of acknowledged) {
    if (found.get(key) !== value) fail(`${name} has ${key} = ${found.get(key)}, but ${value} was acknowledged`)
  }
}

const startOldCluster = async (): Promise<void> => {
  for (const name of [...names, "late"]) runCommand("old", name, "init")
  shareKeys([...names, "late"].map((name) => join(home, name)))
  await launch("n1", "old", ["--node-id", "n1", "--bootstrap"])
  const { members } = await readCluster("n1")
  for (const name of ["n2", "n3"]) await launch(name, "old", ["--node-id", name, "--join", members[0]?.address ?? ""])
}

/** Each build leads and follows the other. */
const upgrade = async (): Promise<void> => {
  const before = await listAcceptedCalls("n1")
  const writing = clients.map(write)
  await restart("n3", "new")
  await transfer("n3")
  await restart("n2", "new")
  await restart("n2", "old")
  await transfer("n1")
  await restart("n2", "new")
  const mixed = await listAcceptedCalls("n2")
  if (mixed !== before) fail(`a mixed cluster accepts "${mixed}", but the older build accepts "${before}"`)
  await restart("n1", "new")
  await transfer("n2")
  await sleep(3000)
  load.isOver = true
  await Promise.all(writing)
  // An orderly stop or a transfer may cost each client the one write that it has in progress.
  const mostFailed = clients.length * load.interruptions
  if (load.failed > mostFailed) fail(`${load.failed} writes failed, but at most ${mostFailed} may`)
}

const checkNewFeatures = async (): Promise<void> => {
  const since = Number((await request("n1", "/v1/kv?limit=1")).headers.get("distkv-revision")) + 1
  for (const [description, target, init] of laterCalls) {
    const reply = await request("n1", target, init)
    if (!reply.ok) fail(`${description} is refused although all members support it: ${await reply.text()}`)
  }
  for (const name of names) await waitForExpiry(name, since)
}

const cluster: MixedCluster = {
  oldRelease,
  readUpgrade: async () => (await readCluster("n1")).upgrade,
  recreate: async (build) => {
    await Promise.all(names.map(stop))
    nodes.clear()
    await Promise.all(names.map((name) => launch(name, build)))
  },
  finish: (build) => runCommand(build, "n1", "upgrade", "--finish"),
  joinWithOld: async () => {
    const { members } = await readCluster("n1")
    const { child } = spawn("late", "old", ["--node-id", "late", "--join", members[0]?.address ?? ""])
    await until("the old node gives up its join", limitMs, () => !isAlive(child) || undefined)
    return readFileSync(logFileFor(join(home, "late")), "utf8")
  }
}

/** Reports what the older build does with upgraded data. It may run, unless the upgrade was finished. */
const tryDowngrade = async (): Promise<void> => {
  const { child } = spawn("n1", "old")
  const log = logFileFor(join(home, "n1"))
  const before = readFileSync(log, "utf8").length
  await until(
    "the older build starts or ends",
    limitMs,
    () => !isAlive(child) || readFileSync(log, "utf8").length > before || undefined
  )
  await sleep(3000)
  const result = isAlive(child) ? "keeps running" : `ends with ${child.exitCode ?? child.signalCode}`
  console.log(`the older build on upgraded data ${result}`)
  if (oldRelease) expectText("its log", readFileSync(log, "utf8").slice(before), "does not support (level 5)")
}

try {
  bundleProgram()
  await startOldCluster()
  await upgrade()
  if (oldRelease) await checkWindow(cluster)
  for (const name of names) await audit(name)
  await checkNewFeatures()
  for (const name of names) await stop(name)
  for (const name of names) {
    const { state } = JSON.parse(runCommand("new", name, "verify", "--json")) as { state: { digest: string | null } }
    if (state.digest === null) fail(`${name} has no digest of its state`)
    const log = readFileSync(logFileFor(join(home, name)), "utf8")
    if (log.includes("violated the protocol")) fail(`${name} could not read a message of a peer`)
  }
  await tryDowngrade()
  console.log(
    `${acknowledged.size} writes acknowledged, all present on every node; ${load.failed} failed; ` +
      `longest gap of one client ${Math.round(load.longestGapMs)} ms`
  )
} catch (error) {
  keepsLogs = true
  console.error(`${describeError(error)}\nthe data and logs are in ${home}`)
  process.exitCode = 1
}
process.exit()

/** Whoever writes to a collection keeps its unique index, and gets a clear refusal for a duplicate. */
import { Violation } from "@distkv/harness"
import { execFile } from "node:child_process"
import { rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { atLeast, atMost } from "../run/Report.ts"
import type { Trial, TrialSetup } from "./Trial.ts"

interface Ended {
  readonly isOk: boolean
  readonly output: string
}

type Writer = (key: string, value: string) => Promise<Ended>

const runNode = (...args: ReadonlyArray<string>): Promise<Ended> =>
  new Promise((resolve) =>
    execFile(
      process.execPath,
      args,
      { timeout: 120_000 },
      (error, stdout, stderr) =>
        resolve({ isOk: error === null, output: error === null ? stdout : stderr || error.message })
    )
  )

const demand = async (ending: Promise<Ended>): Promise<string> => {
  const { isOk, output } = await ending
  if (!isOk) throw new Violation(output)
  return output
}

const makeWriters = (url: string, { current, directory, release }: TrialSetup): Readonly<Record<string, Writer>> => ({
  "the client of the last release": (key, value) => runNode(join(release!.directory, "oldWriter.ts"), url, key, value),
  "distkv set": (key, value) => runNode(current.program, "set", key, value, "--endpoint", url),
  "distkv import": (key, value) => {
    const file = join(directory, "keys.json")
    writeFileSync(file, JSON.stringify({ key, value: btoa(value), modRevision: "2", lease: null, ttl: null }))
    return runNode(current.program, "import", file, "--overwrite", "--endpoint", url)
  },
  "etcd's protocol": async (key, value) => {
    const body = JSON.stringify({ key: btoa(key), value: btoa(value) })
    const reply = await fetch(`${url}/v3/kv/put`, { method: "POST", body, signal: AbortSignal.timeout(30_000) })
    return { isOk: reply.ok, output: await reply.text() }
  }
})

export const playIndexes = async ({ figures, nodes, problems }: Trial, setup: TrialSetup): Promise<void> => {
  const { current, directory } = setup
  const urls = nodes.all.map(({ url }) => url)
  const ask = (action: string, ...endpoints: ReadonlyArray<string>): Promise<string> =>
    demand(runNode(join(current.directory, "signUps.ts"), action, ...endpoints))
  const ends: ReadonlyArray<string> = JSON.parse(await ask("race", ...urls))
  const count = (end: string): number => ends.filter((one) => one === end).length
  figures.push(
    atMost("sign-ups that succeeded, of 100", count("stored"), 1, ""),
    atLeast("sign-ups that were refused as duplicates", count("duplicate email, applied: no"), 99, "")
  )

  const expected = [[`caller${ends.indexOf("stored")}`, { email: "ann@example.com" }]]
  const checkIndex = async (when: string, url: string): Promise<void> => {
    const found = (await ask("list", url)).trim()
    if (found !== JSON.stringify(expected)) problems.push(`${when}, the index has ${found}`)
  }
  for (const [n, [name, write]] of Object.entries(makeWriters(urls[1]!, setup)).entries()) {
    const setEmail = (email: string): Promise<Ended> => write(`users/writer${n}`, JSON.stringify({ email }))
    await demand(setEmail(`first${n}@example.com`))
    await demand(setEmail(`second${n}@example.com`))
    const { isOk, output } = await setEmail("ann@example.com")
    console.log(`  ${name}: ${output.trim()}`)
    // An import continues with its other records, so it succeeds, and lists this one.
    const isClear = name === "distkv import"
      ? isOk && output.includes(`skipped 1 key whose unique value another record has: users/writer${n}`)
      : !isOk && /same value in the unique index of .*users.* on .*email/.test(output)
    if (!isClear) problems.push(`${name} got no clear refusal: ${output}`)
    expected.push([`writer${n}`, { email: `second${n}@example.com` }])
    await checkIndex(`after ${name}`, urls[n % urls.length]!)
  }

  const [first, backup] = [nodes.all[0]!, join(directory, "store.backup")]
  await demand(runNode(current.program, "backup", backup, "--endpoint", first.url))
  await Promise.all(nodes.all.map((node) => nodes.kill(node)))
  rmSync(first.dataDir, { recursive: true })
  const flags = ["--data-dir", first.dataDir, "--raft", first.raft, "--node-id", first.id]
  await demand(runNode(current.program, "restore", backup, ...flags))
  await nodes.start(first)
  const twin = await makeWriters(first.url, setup)["distkv set"]!("users/twin", '{"email":"ann@example.com"}')
  if (!twin.output.includes("same value")) problems.push(`after a restore, a duplicate got: ${twin.output}`)
  await checkIndex("after a restore", first.url)
  console.log(await demand(runNode(current.program, "indexes", "--count", "--endpoint", first.url)))
}

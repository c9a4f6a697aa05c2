/** Calls the three servers of a real platform. It uses curl, which starts much faster than Node in the guest. */
import assert from "node:assert/strict"
import { randomUUID } from "node:crypto"
import { type Machine, quote, repeatUntil } from "./Machine.ts"

export const names = ["kv1", "kv2", "kv3"] as const
export type Name = typeof names[number]

export interface Servers extends Machine {
  /** A command that runs `program` where it can reach the server, with the URL of `path` as its last argument. */
  readonly reach: (name: Name, program: string, path: string) => string
  /** A command that kills the server, which then stays dead. */
  readonly kill: (name: Name) => string
  /** A command that prints when the server's process has started. */
  readonly printStart: (name: Name) => string
}

interface Status {
  readonly clusterId: string
  readonly nodeId: string
  readonly leader: string | null
  readonly members: ReadonlyArray<{ readonly id: string; readonly standing: string }>
}

export const curl = `curl -sS --fail-with-body -m 30 -H "Authorization: Bearer $(< secrets/operator-token)"`

export const get = (servers: Servers, name: Name, path: string): string => servers.reach(name, curl, quote(path))

/** A command that stores the key as its own value. */
export const put = (servers: Servers, name: Name, key: string): string =>
  servers.reach(name, `${curl} -X PUT -d ${key}`, `/v1/kv/${key}`)

export const awaitReady = async (servers: Servers): Promise<void> => {
  for (const name of names) await servers.run(repeatUntil(get(servers, name, "/readyz")))
}

const readStatus = async (servers: Servers, name: Name): Promise<Status> =>
  JSON.parse(await servers.run(get(servers, name, "/v1/cluster")))

export const findLeader = async (servers: Servers): Promise<Name> => {
  for (const name of names) {
    const { leader, nodeId } = await readStatus(servers, name)
    if (leader === nodeId) return name
  }
  return assert.fail("no server is the leader")
}

/** Waits until exactly the three servers are the voters of one cluster, and returns its id and theirs. */
export const awaitVoters = async (servers: Servers): Promise<{ cluster: string; nodes: ReadonlyArray<string> }> => {
  for (let tries = 1;; tries++) {
    // One after another, since long lines of parallel scripts could mix on the guest's serial port.
    const all: Array<Status> = []
    for (const name of names) all.push(await readStatus(servers, name))
    const [cluster, nodes] = [all[0]!.clusterId, all.map(({ nodeId }) => nodeId)]
    const views = all.map(({ clusterId, members }) =>
      [clusterId, ...members.filter(({ standing }) => standing === "voter").map(({ id }) => id).sort()].join()
    )
    if (views.every((view) => view === [cluster, ...nodes.toSorted()].join())) return { cluster, nodes }
    assert(tries < 60, `${nodes.join()} have not become the voters: ${JSON.stringify(all)}`)
    await servers.run("sleep 2")
  }
}

export const expectKey = async (servers: Servers, key: string): Promise<void> => {
  for (const name of names) assert.equal(await servers.run(get(servers, name, `/v1/kv/${key}`)), key)
}

/** Requires that each server has all these keys, which begin with `prefix`. */
export const expectKeys = async (servers: Servers, prefix: string, keys: ReadonlyArray<string>): Promise<void> => {
  for (const name of names) {
    const found = await servers.run(get(servers, name, `/v1/kv?prefix=${prefix}&keysOnly=true&limit=9999`))
    assert.deepEqual(keys.filter((key) => !found.includes(`"${key}"`)), [], `${name} has lost writes`)
  }
}

/** Writes a new key, and returns it once all servers have it. */
export const writeKey = async (servers: Servers): Promise<string> => {
  const key = randomUUID()
  await servers.run(put(servers, "kv1", key))
  await expectKey(servers, key)
  return key
}

/** Requires that a change keeps the cluster, its members and its data. */
export const expectSameCluster = async (servers: Servers, change: () => Promise<unknown>): Promise<void> => {
  const [before, key] = [await awaitVoters(servers), await writeKey(servers)]
  await change()
  await expectKey(servers, key)
  assert.deepEqual(await awaitVoters(servers), before)
}

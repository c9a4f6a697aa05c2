import { createSocket } from "node:dgram"
import type { LookupAddress } from "node:dns"
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { assert, describe, expect, it, onTestFinished } from "vitest"
import { lookUpDirectly } from "../../src/names/DirectLookup.ts"
import { Names } from "../../src/names/Names.ts"

const at = (last: number): Array<LookupAddress> => [{ address: `127.0.0.${last}`, family: 4 }]

/** A DNS server on loopback. `zone` has the last byte of each name's address, or null for a failure of the server. */
const serve = async (zone: Record<string, number | null>): Promise<string> => {
  const server = createSocket("udp4", (query, { address, port }) => {
    const labels: Array<string> = []
    let end = 12
    while (query[end] !== 0) labels.push(query.toString("latin1", end + 1, end += query[end]! + 1))
    const last = zone[labels.join(".").toLowerCase()]
    const record = last == null || query[end + 2] !== 1 ? [] : [192, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, last]
    const code = last === null ? 2 : last === undefined ? 3 : 0
    const head = [query[0]!, query[1]!, 0x81, 0x80 | code, 0, 1, 0, Math.sign(record.length), 0, 0, 0, 0]
    server.send(Buffer.from([...head, ...query.subarray(12, end + 5), ...record]), port, address)
  })
  await once(server.bind(0, "127.0.0.1"), "listening")
  onTestFinished(() => void server.close())
  return `127.0.0.1:${server.address().port}`
}

it("a direct lookup follows the hosts file, the search domains and ndots", async () => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-names-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const zone = {
    "listed.a": 9,
    "kv.b": 2,
    "kv": 3,
    "x.y.a": 4,
    "x.y": 9,
    "x.y.z": 5,
    "x.y.z.a": 9,
    "bad.a": null,
    "bad.b": 9
  }
  const sources = { hostsFile: join(folder, "hosts"), resolverFile: join(folder, "conf"), servers: [await serve(zone)] }
  writeFileSync(sources.hostsFile, "127.0.0.1\tother Listed # kv\r\n")
  writeFileSync(sources.resolverFile, "search a b\noptions edns0 ndots:2\n")
  const found = await Promise.all(
    ["LISTED", "kv", "kv.", "x.y", "x.y.z", "none"].map((name) => lookUpDirectly(name, sources))
  )
  assert.deepStrictEqual(found, [at(1), at(2), at(3), at(4), at(5), []])
  await expect(lookUpDirectly("bad", sources)).rejects.toMatchObject({ code: "ESERVFAIL" })
})

describe("a name", () => {
  it("is left to the system's resolver while that gets its turn, even if it is slow", async () => {
    const names = new Names(async (host) => host === "localhost" ? at(1) : await sleep(400, at(2)), async () => at(3))
    assert.deepStrictEqual(await names.lookUp("kv"), at(2))
  })

  it("keeps its last address while the pool is full, until a direct lookup finds another", async () => {
    const asked: Array<string> = []
    let direct: Array<LookupAddress> = []
    const names = new Names(
      (host) => asked.push(host) === 1 ? Promise.resolve(at(2)) : new Promise(() => undefined),
      async () => direct
    )
    await names.lookUp("kv")
    assert.deepStrictEqual(await names.lookUp("kv"), at(2))
    direct = at(3)
    assert.deepStrictEqual(await names.lookUp("kv"), at(3))
    assert.deepStrictEqual(asked, ["kv", "kv", "localhost"])
  })
})

/** Whoever copies a default from the reference into the options must get the same node as without it. */
import { backupSettings, resolveNodeSettings, resolveReplica, Setting } from "@distkv/core/internal"
import { repository } from "@distkv/harness"
import { resolveSettings as resolveStorage } from "@distkv/storage-lmdb/internal"
import { resolveSettings as resolveTransport } from "@distkv/transport-ssh/internal"
import { assert, it } from "@effect/vitest"
import { Duration, Effect, Redacted } from "effect"
import { randomBytes } from "node:crypto"
import { readFileSync } from "node:fs"
import { maxHeaderSize } from "node:http"
import { join } from "node:path"
import type { ServerOptions } from "../../src/options/ServerConfig.ts"
import { setPath } from "../../src/options/SettingRow.ts"
import { planServer, settingsOf } from "../../src/plan/ServerPlan.ts"

const page = readFileSync(join(repository, "docs/reference/configuration.md"), "utf8")
const tables = page.slice(page.indexOf("## Options of open"), page.indexOf("## Options of connect"))

const bytes: Readonly<Record<string, number>> = { "": 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30 }
const ms: Readonly<Record<string, number>> = { ms: 1, s: 1e3, second: 1e3, minute: 6e4, hour: 36e5, day: 864e5 }

/** Undefined for a default that is described in words. */
const parseDefault = (cell: string): unknown => {
  const text = cell.replace(/, (with )?which .*/, "")
  if (text === "true" || text === "false") return text === "true"
  const [, digits, unit = ""] = /^([\d,]+) ?(\w*)$/.exec(text) ?? []
  if (digits === undefined) return /^(`[a-z]+`|[\d.]+)$/.exec(text)?.[0].replaceAll("`", "")
  const count = Number(digits.replaceAll(",", ""))
  return unit in bytes ? count * bytes[unit]! : Duration.millis(count * (ms[unit] ?? ms[unit.slice(0, -1)]!))
}

const rows = Array.from(
  tables.matchAll(/^\| `([\w.]+)` \| .*? \| (.*?) \|/gm),
  ([, path = "", cell = ""]) => ({ path, cell, value: parseDefault(cell) })
)

const replica: ServerOptions = {
  dataDir: "data",
  peers: ["127.0.0.1:12000"],
  secret: Redacted.make(randomBytes(32).toString("base64url")),
  backup: "file:///bucket",
  redis: {}
}

/** The settings that the parts of a node get from these options, as plain data. */
const resolve = Effect.fnUntraced(function*(given: ServerOptions) {
  const { http, options, transport } = yield* planServer(given)
  const input = settingsOf(options)
  const node = yield* resolveNodeSettings(input)
  const { dataDir: directory, diskReserveBytes: reserveBytes, redis, storage } = options
  return JSON.parse(JSON.stringify({
    node,
    redis,
    replica: yield* Effect.fromResult(resolveReplica(input, node.electionTimeout, true, true)),
    backup: yield* Effect.fromResult(Setting.resolve(backupSettings, input)),
    http: { ...http, maxHeaderBytes: http.maxHeaderBytes ?? maxHeaderSize },
    transport: yield* resolveTransport(transport),
    storage: yield* resolveStorage({ directory, reserveBytes, commitTimeout: input.commitTimeout, ...storage })
  })) as unknown
})

it.effect("writing out a listed default changes no setting, and another value does", () =>
  Effect.gen(function*() {
    const listed = rows.filter(({ value }) => value !== undefined)
    assert.isAbove(listed.length, 50)
    for (const { path, value } of listed) {
      const base = { ...replica, ...(path === "etcdProgressInterval" && { etcd: true }) }
      const unset = yield* resolve(base)
      assert.deepStrictEqual(yield* resolve(setPath(base, path, value)), unset, path)
      const other = typeof value === "number" ? value + 1 : Duration.isDuration(value) ? Duration.times(value, 2) : null
      if (other !== null) assert.notDeepEqual(yield* resolve(setPath(base, path, other)), unset, path)
    }
  }))

it("any other default with a number is called automatic, or depends on something that it names", () => {
  const others = rows.filter(({ cell, value }) => value === undefined && /^(\d|with )/.test(cell))
  assert.deepStrictEqual(others.map(({ path }) => path), ["redis.maxMemory", "replaceAfter", "backupInterval"])
})

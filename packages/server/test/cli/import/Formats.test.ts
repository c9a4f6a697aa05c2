/** What `import` reads, and what it refuses. `etcdctl-3.4.txt` is the output of `etcdctl get "" --prefix -w json`. */
import { DistKv } from "@distkv/core"
import { assert, expect, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { gzipSync } from "node:zlib"
import { onNode } from "../../http/Harness.ts"
import { deleteKeys, exportKeys, importAsJson, importFile, makeLines, readStore, run, toLine } from "./Importing.ts"

const allBytes = String.fromCharCode(...Array.from({ length: 256 }, (_, i) => i))
const expected = { a: "1", bin: allBytes, empty: "", "größe/😀": '\xc3\xbc"' }

const etcd = readFileSync(join(import.meta.dirname, "etcdctl-3.4.txt"), "utf8")
const consul = JSON.stringify(
  Object.entries(expected).map(([key, value]) => ({ key, flags: 0, value: btoa(value) })),
  null,
  "\t"
)

/** The same text as editors, `jq` and PowerShell save it. */
const listVariants = (text: string, documents: ReadonlyArray<unknown>): ReadonlyArray<string | Uint8Array> => {
  const windows = `\ufeff${text.replaceAll("\n", "\r\n")}`
  const indented = documents.map((document) => JSON.stringify(document, null, 2)).join("\n")
  const utf16 = (source: string): Buffer => Buffer.from(source, "utf16le")
  return [text, windows, indented, utf16(windows), utf16(windows).swap16()]
}

// fails-with: import-takes-utf16-for-utf8
it.live("all formats give the same bytes, however they were saved", () =>
  onNode(Effect.fnUntraced(function*() {
    const kv = yield* DistKv
    for (const [key, value] of Object.entries(expected)) yield* kv.set(key, Buffer.from(value, "latin1"))
    const own = yield* exportKeys()
    const entries = own.trim().split("\n").map((line) => JSON.parse(line))
    const response = JSON.parse(etcd)
    for (
      const content of [
        ...listVariants(own, entries),
        ...listVariants(consul, [JSON.parse(consul)]),
        ...listVariants(etcd, [response]),
        JSON.stringify(entries),
        response.kvs.map((record: unknown) => JSON.stringify(record)).join("\n")
      ]
    ) {
      yield* deleteKeys
      expect(yield* importAsJson(content)).toMatchObject({ new: 4, equal: 0, different: 0 })
      assert.deepStrictEqual(yield* readStore, expected)
    }
  })))

it.live("says what an export of etcd or Consul loses", () =>
  onNode(Effect.fnUntraced(function*() {
    const partial = yield* importFile(etcd.replace(`"count"`, `"more":true,"count"`), "--with-ttl")
    assert.strictEqual(partial.stdout, "4 new, 0 equal, 0 different, 1 skipped\nskipped 1 key with a lease\n")
    assert.match(partial.stderr, /only the first keys of etcd's range/)
    assert.match((yield* importFile(consul.replace(`"flags": 0`, `"flags": 7`))).stderr, /flags of 1 key are not/)
    for (const empty of ["", "[]\n", `{"header":{"revision":1}}\n`]) {
      const { status, stderr } = yield* importFile(empty)
      assert.deepStrictEqual([status, /keys\.json has no keys/.test(stderr)], [0, true])
    }
  })))

it.live("skips the locks and semaphores of Consul, and says that its namespaces are lost", () =>
  onNode(Effect.fnUntraced(function*() {
    const { stderr, stdout } = yield* importFile(`[
      { "key": "leader", "flags": 3304740253564472344, "value": "MQ==" },
      { "key": "slots/.lock", "flags": 16210313421097356768, "value": "e30=" },
      { "key": "a", "flags": 0, "value": "MQ==", "namespace": "billing" },
      { "key": "b", "flags": 0, "value": "MQ==", "namespace": "default", "partition": "" }
    ]`)
    assert.deepStrictEqual(yield* readStore, { a: "1", b: "1" })
    assert.include(stdout, "skipped 2 keys with a lease")
    assert.match(stderr, /namespaces and partitions of 1 key are not imported/)
    assert.notInclude(stderr, "flags")
  })))

it.live("reads a file of Consul without flags only if it is told to", () =>
  onNode(Effect.fnUntraced(function*() {
    const file = `[{ "key": "a", "value": "MQ==" }]`
    assert.match((yield* importFile(file)).stderr, /add --consul/)
    assert.deepStrictEqual([(yield* importFile(file, "--consul")).status, yield* readStore], [0, { a: "1" }])
  })))

// fails-with: keys-of-etcd-are-imported-alone
it.live("refuses etcd's keys without their values, unless they are meant to be empty", () =>
  onNode(Effect.fnUntraced(function*() {
    const keysOnly = etcd.replaceAll(/,"value":"[^"]*"/g, "")
    const { status, stderr } = yield* importFile(keysOnly)
    assert.deepStrictEqual([status, yield* readStore], [2, {}])
    assert.match(stderr, /made with --keys-only, .* add --allow-empty/)
    yield* importFile(keysOnly, "--allow-empty")
    assert.hasAllKeys(yield* readStore, Object.keys(expected))
    yield* importFile(etcd, "--overwrite")
    assert.deepStrictEqual(yield* readStore, expected)
  })))

// fails-with: list-does-not-mark-missing-values
it.live("refuses a list of keys alone", () =>
  onNode(Effect.fnUntraced(function*() {
    yield* importAsJson(toLine("a", "1"))
    const { status, stderr } = yield* importFile(yield* exportKeys("--keys-only"), "--overwrite", "--allow-empty")
    assert.deepStrictEqual([status, yield* readStore], [2, { a: "1" }])
    assert.match(stderr, /keys\.json, line 1: .* without --keys-only/)
  })))

// fails-with: import-writes-before-it-checks, import-does-not-ask-for-the-limit
it.live("checks a whole file before the first write, and names the place", () =>
  onNode(Effect.fnUntraced(function*() {
    // The flaw comes after more than one piece of the file, and more than one round of writes.
    const good = makeLines(4000)
    const cases: ReadonlyArray<readonly [string, RegExp]> = [
      [toLine("a", "", { value: "not base64" }), /the value must be text in base64/],
      [toLine("a", "", { value: undefined }), /the value must be text in base64/],
      [toLine("", "1"), /a key must be/],
      [toLine("\ud800", "1"), /a key must be/],
      [toLine("a", "1", { ttl: "1h" }), /whole milliseconds/],
      [`{"key":"a","value":"text"}`, /not a record of distkv list --json/],
      [`{"key":"/w==","mod_revision":2}`, /the key is not UTF-8/],
      [toLine("a", "1").slice(0, 20), /ends before/],
      [toLine("a", "x".repeat(2 ** 20 + 1)), /1048576/]
    ]
    for (const [bad, reason] of cases) {
      const { status, stderr, stdout } = yield* importFile(good + bad)
      assert.deepStrictEqual([status, stdout], [2, ""], stderr)
      assert.match(stderr, /keys\.json, line 4001: .*\. Nothing was stored\n$/)
      assert.match(stderr, reason)
    }
    assert.deepStrictEqual(yield* readStore, {})
  })))

it.live("tells what another kind of file is", () =>
  onNode(Effect.fnUntraced(function*() {
    const backup = yield* DistKv.use((kv) => Stream.runCollect(kv.snapshot()))
    const cases: ReadonlyArray<readonly [string | Uint8Array, RegExp]> = [
      [gzipSync(consul), /is not JSON: .* gunzip/],
      [Buffer.concat(backup), /is not JSON: it is a backup\. Use distkv restore/],
      ["a\t1\n", /line 1: expected a JSON object or array\. Give the output of distkv list --json/],
      [Buffer.from(`\ufeff${consul}`, "utf16le").subarray(0, 101), /begins as UTF-16, but is damaged or cut off/]
    ]
    for (const [content, reason] of cases) assert.match((yield* importFile(content)).stderr, reason)
    assert.match((yield* run("import", join(import.meta.dirname, "missing"))).stderr, /missing cannot be read: ENOENT/)
  })))

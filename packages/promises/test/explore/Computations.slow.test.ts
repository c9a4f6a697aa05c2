/** Work in Node's thread pool completes within a run, and changes nothing else in it. */
import {
  generateKeyPair,
  getRandomValues,
  hash,
  pbkdf2,
  randomBytes,
  scrypt,
  scryptSync,
  sign,
  verify
} from "node:crypto"
import { mkdir } from "node:fs"
import { text } from "node:stream/consumers"
import { setTimeout as sleep } from "node:timers/promises"
import { promisify } from "node:util"
import { brotliCompress, createBrotliDecompress, gunzip, gzip } from "node:zlib"
import { expect, it } from "vitest"
import { explore } from "../../src/testing/index.ts"
import { call, play } from "./Exploring.ts"

/** As in most programs, this copy is taken before any run. */
const derive = promisify(scrypt)
const long = "distkv".repeat(20_000)
const bytes = Buffer.from("a")

const compute = async (work: () => unknown, seed: number = 1): Promise<unknown> => {
  let result: unknown
  await explore(() => ({ service: () => {}, actions: { act: async () => result = await work() } }), {
    ...play(call()),
    seed
  })
  return result
}

const signAndVerify = async (): Promise<boolean> => {
  const { privateKey, publicKey } = await promisify(generateKeyPair)("ed25519")
  return verify(null, bytes, publicKey, await promisify(sign)(null, bytes, privateKey))
}

const emptyModule = Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0)

it.each<readonly [string, () => unknown, unknown]>([
  ["a digest", async () => Buffer.from(await crypto.subtle.digest("SHA-1", bytes)).toString("hex"), hash("sha1", "a")],
  ["an unknown digest", () => crypto.subtle.digest("none", bytes).catch(({ name }) => name), "NotSupportedError"],
  ["scrypt", () => derive("a", "b", 8), scryptSync("a", "b", 8)],
  ["a signature", signAndVerify, true],
  ["gzip", async () => String(await promisify(gunzip)(await promisify(gzip)(long))), long],
  ["damaged gzip", () => promisify(gunzip)(long).catch(({ code }) => code), "Z_DATA_ERROR"],
  ["a stream", async () => await text(createBrotliDecompress().end(await promisify(brotliCompress)(long))), long],
  ["WebAssembly", async () => "instance" in await Reflect.get(globalThis, "WebAssembly").instantiate(emptyModule), true]
])("%s completes", async (_, work, expected) => {
  expect(await compute(work)).toEqual(expected)
})

it("results come in order and before any timer, also beside another exploration", async () => {
  const work = async (): Promise<unknown> => {
    const seen: Array<string> = []
    const cleared = [+setTimeout(() => seen.push("cleared"), 1), setImmediate(() => seen.push("cleared"))] as const
    setTimeout((name) => seen.push(name), 1, "timeout")
    setImmediate((name) => seen.push(name), "immediate")
    await Promise.all([
      derive("a", "b", 8).then(() => seen.push("slow")),
      promisify(pbkdf2)("a", "b", 1, 8, "sha1").then(() => seen.push("fast"))
    ])
    clearTimeout(cleared[0])
    clearImmediate(cleared[1])
    return await sleep(10, seen)
  }
  const [expected, before] = [["slow", "fast", "immediate", "timeout"], Date]
  expect(await Promise.all([compute(work), compute(work)])).toEqual([expected, expected])
  expect(Date).toBe(before)
})

it("random bytes follow the seed, and leave Math.random as it was", async () => {
  const draw = async (): Promise<ReadonlyArray<string>> =>
    [randomBytes(8), await promisify(randomBytes)(8), getRandomValues(new Uint32Array(2))].map((one) => one.join())
  const drawn = [await compute(draw), await compute(draw), await compute(draw, 2)]
  expect(drawn[1]).toEqual(drawn[0])
  expect(new Set(drawn.flat()).size).toBe(6)
  expect(await compute(() => draw().then(Math.random))).toBe(await compute(() => Math.random()))
})

it("names work that cannot end", async () => {
  await expect(compute(() => Promise.all([promisify(mkdir)(".", { recursive: true }), derive("a", "b", 8)])))
    .rejects.toThrow(/last step\. The service has started a file operation/)
})

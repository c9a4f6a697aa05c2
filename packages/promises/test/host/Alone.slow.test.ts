/** A cluster of one that is meant to be one of several replicas. */
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import { assert, it } from "vitest"
import { type NodeOptions, open } from "../../src/index.ts"
import { makeDirectory } from "../Stores.ts"

const secret = "0123456789abcdefghijklmnopqrstuvwxyz"

const isWarned = async (options: Partial<NodeOptions>): Promise<boolean> => {
  const messages: Array<string> = []
  const dataDir = makeDirectory()
  const kv = await open({ ...options, dataDir, logLevel: "warn", log: ({ message }) => void messages.push(message) })
  await kv.close()
  return messages.some((message) => message.includes("a secret but no peers"))
}

it("a secret without peers gives a warning, unless bootstrap is set", async () => {
  const secretFile = join(makeDirectory(), "secret")
  writeFileSync(secretFile, secret, { mode: 0o600 })
  assert.isTrue(await isWarned({ secret, peers: undefined }))
  assert.isTrue(await isWarned({ secretFile }))
  assert.isFalse(await isWarned({ secret, bootstrap: true }))
  assert.isFalse(await isWarned({ secret, bootstrap: false, awaitReady: false }))
  assert.isFalse(await isWarned({}))
})

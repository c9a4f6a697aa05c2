/** The bucket's credentials in each placement of a node, and the backup's status. */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { pathToFileURL } from "node:url"
import { describe, expect, it, onTestFinished } from "vitest"
import { open } from "../src/index.ts"

const makeFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), "distkv-keys-"))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

/** An S3 server that notes who has signed, and refuses everybody. */
const startRefuser = async (): Promise<{ readonly endpoint: string; readonly signatures: Array<string> }> => {
  const signatures: Array<string> = []
  const server = createServer((request, response) => {
    signatures.push(request.headers.authorization ?? "")
    request.resume()
    response.writeHead(403, { connection: "close" }).end("<Error><Code>InvalidAccessKeyId</Code></Error>")
  })
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve))
  onTestFinished(() => void server.close())
  return { endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, signatures }
}

describe.each([{ thread: true }, { shared: true }, { shared: true, thread: true }])("with %o", (placement) => {
  it("signs with the keys that a function gives", async () => {
    const { endpoint, signatures } = await startRefuser()
    const expiration = new Date(Date.now() + 3_600_000)
    const keys = { accessKeyId: "GIVEN", secretAccessKey: "hidden", expiration, refresh: () => undefined }
    const backup = { url: "s3://shop/kv", endpoint, credentials: () => Promise.resolve(keys) }
    await expect(open({ dataDir: makeFolder(), backup, ...placement })).rejects.toThrow("InvalidAccessKeyId")
    expect(signatures[0]).toContain("Credential=GIVEN/")
  })
})

it("lets users of a shared node have different credentials, and reports the backup", async () => {
  const folder = makeFolder()
  mkdirSync(join(folder, "bucket"))
  const url = pathToFileURL(join(folder, "bucket")).href
  const options = { dataDir: join(folder, "data"), shared: true, thread: true, http: { port: 0 } }
  const backup = (accessKeyId: string) => ({ url, credentials: { accessKeyId, secretAccessKey: "hidden" } })
  await using first = await open({ ...options, backup: backup("ONE") })
  await using second = await open({ ...options, backup: backup("TWO") })
  await using third = await open({ ...options, backup: url })
  const { revision } = await second.set("a", "1")
  const expected = { url, ageMs: 0, revision, problem: null }
  await expect.poll(async () => (await third.status()).backup, { timeout: 20_000 }).toEqual(expected)
  const cluster: unknown = await (await fetch(`${first.url}/v1/cluster`)).json()
  expect(cluster).toMatchObject({ backup: { ...expected, revision: String(revision) } })
  const metrics = await (await fetch(`${first.url}/metrics`)).text()
  expect(metrics).toContain("\ndistkv_backup_age_seconds 0\n")
  expect(metrics).toContain("\ndistkv_backup_problem 0\n")
})

/** Headless Chromium in the namespace of the clients. */
import { type Command, end, start, until } from "@distkv/harness"
import { createHash, X509Certificate } from "node:crypto"
import { readFileSync, writeFileSync } from "node:fs"
import { resolve } from "node:path"
import type { Browser } from "playwright-core"
import { trySystem } from "../run/Resources.ts"
import type { Checks } from "./Checks.ts"
import { patienceMs, type StartedNode } from "./Setup.ts"

export const findChromium = (): string | undefined =>
  [process.env["DISTKV_CHROMIUM"] || "chromium", "google-chrome", "chromium-browser"]
    .find((name) => trySystem(name, "--version") !== undefined)

const computePin = ({ nodeId }: StartedNode): string => {
  const { publicKey } = new X509Certificate(readFileSync(`${nodeId}.crt`))
  return createHash("sha256").update(publicKey.export({ type: "spki", format: "der" })).digest("base64")
}

/** The browser trusts the keys of these nodes, and resolves no other host but loopback. */
export const launch = async (command: Command, nodes: ReadonlyArray<StartedNode>): Promise<Browser> => {
  const quoted = command.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(" ")
  writeFileSync("browser", `#!/bin/sh\nexec ${quoted} "$@"\n`, { mode: 0o700 })
  const hosts = ["127.0.0.1", ...nodes.map(({ http }) => new URL(http).hostname)].map((host) => `EXCLUDE ${host}`)
  const { chromium } = await import("playwright-core")
  return chromium.launch({
    executablePath: resolve("browser"),
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--disable-lcd-text",
      `--ignore-certificate-errors-spki-list=${nodes.map(computePin).join(",")}`,
      `--host-resolver-rules=MAP other.test 127.0.0.1, MAP * ~NOTFOUND, ${hosts.join(", ")}`
    ]
  })
}

const otherSite = `require("node:http").createServer((_, reply) => reply.end("another site"))
  .listen(3000, "127.0.0.1", () => console.log("listening"))
process.on("disconnect", () => process.exit())`

/** Pages of other origins try to write `shop/page` through the tunnel on port 11000, and to read through it. */
export const visitOtherSites = async (
  browser: Browser,
  at: (command: Command) => Command,
  checks: Checks
): Promise<void> => {
  const context = start(at([process.execPath, "-e", otherSite]), "site.log")
  await until("the other site listens", patienceMs, () => readFileSync("site.log", "utf8") || undefined)
  const page = await browser.newPage()
  const tunnel = "http://127.0.0.1:11000"
  for (const origin of ["http://127.0.0.1:3000", "http://other.test:3000"]) {
    await page.goto(origin)
    await page.evaluate(`fetch("${tunnel}/key", { method: "POST", mode: "no-cors", body: '{"shop/page":"x"}' })`)
    const [reply] = await Promise.all([
      page.waitForResponse(/greeting/),
      page.evaluate(`location = "${tunnel}/key/shop%2Fgreeting"`)
    ])
    checks.expect(`a page of ${origin} reads through the tunnel`, String(reply.status()), /^403$/)
    await page.waitForURL(/greeting/)
  }
  const rebound = await page.goto("http://other.test:11000/v1/whoami")
  checks.expect("a foreign name resolves to the tunnel", String(rebound?.status()), /^403$/)
  await page.goto(tunnel)
  checks.expect("the dashboard through the tunnel", await page.getByText("is the leader in term").innerText(), /leader/)
  await page.close()
  await end(context, "SIGTERM")
}

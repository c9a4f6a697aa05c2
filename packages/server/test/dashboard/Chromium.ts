/** Finds and starts the machine's own Chromium. */
import * as fs from "node:fs"
import * as path from "node:path"
import type { Browser } from "playwright-core"

const names = ["chromium", "google-chrome", "chromium-browser"]
const folders = (process.env["PATH"] ?? "").split(path.delimiter)

/** Undefined if there is none. */
export const chromiumFile: string | undefined = process.env["DISTKV_CHROMIUM"] ||
  names.flatMap((name) => folders.map((folder) => path.join(folder, name))).find((file) => fs.existsSync(file))

const missing = "there is no Chromium on the PATH. Install it, or set DISTKV_CHROMIUM to its executable."

/** `hosts` are the only ones that the browser can reach. */
export const launchChromium = async (hosts: ReadonlyArray<string> = ["127.0.0.1"]): Promise<Browser> => {
  if (chromiumFile === undefined) throw new Error(missing)
  const { chromium } = await import("playwright-core")
  const rules = ["MAP * ~NOTFOUND", ...hosts.map((host) => `EXCLUDE ${host}`)].join(", ")
  return chromium.launch({
    executablePath: chromiumFile,
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--disable-lcd-text",
      "--no-proxy-server",
      `--host-resolver-rules=${rules}`
    ]
  })
}

/** Vitest calls this after its summary, where the note is not overlooked. */
export const teardown = (): void => {
  if (chromiumFile === undefined) process.stderr.write(`The dashboard's browser tests were LEFT OUT: ${missing}\n`)
}

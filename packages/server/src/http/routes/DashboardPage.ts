/**
 * The dashboard's page for a node that runs from the sources. A child process bundles it, so that the node neither
 * stalls nor loads the bundler.
 *
 * `scripts/bundle.mjs` and `scripts/build.mjs` replace this module with one that contains the finished page.
 */
import { execFile } from "node:child_process"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"

export interface Page {
  readonly html: string
  /** The value of `Content-Security-Policy`. */
  readonly policy: string
}

export const loadPage = async (): Promise<Page> => {
  const script = fileURLToPath(new URL("../../../../../scripts/dashboard.mjs", import.meta.url))
  const { stdout } = await promisify(execFile)(process.execPath, [script])
  return JSON.parse(stdout) as Page
}

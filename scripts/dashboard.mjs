/**
 * Bundles `packages/server/dashboard` into one page, with a Content-Security-Policy that allows only its own script and
 * style. `packages/server/src/http/routes/DashboardPage.ts` explains how a node gets it.
 *
 *   node scripts/dashboard.mjs     prints { html, policy } as JSON
 */
import { createHash } from "node:crypto"
import { readdirSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { dirname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { build } from "rolldown"

const sources = fileURLToPath(new URL("../packages/server/dashboard", import.meta.url))
const main = join(sources, "main.tsx")

/** Browsers hash a style after they have replaced CRLF, which a checkout on Windows has. @param {string} file */
const read = (file) => readFileSync(file, "utf8").replaceAll("\r\n", "\n")

/** @param {string} text */
const computeHash = (text) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`

const bundleScript = async () => {
  const { output: [{ code }] } = await build({
    input: main,
    platform: "browser",
    tsconfig: false,
    transform: { jsx: { runtime: "automatic", importSource: "preact" } },
    // An import that cannot be resolved is only a warning.
    onLog: (level, log, report) => report(level === "warn" ? "error" : level, log),
    write: false,
    output: { format: "iife", minify: true }
  })
  if (/<\/script|<!--/i.test(code)) throw new Error("the dashboard's script contains text that would end its element")
  return code
}

const buildPage = async () => {
  const script = await bundleScript()
  const styles = join(sources, "styles")
  const style = readdirSync(styles).filter((name) => name.endsWith(".css")).sort()
    .map((name) => read(join(styles, name))).join("")
  const preact = dirname(createRequire(main).resolve("preact/package.json"))
  const html = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>distkv</title>
<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(read(join(sources, "icon.svg")))}">
<style>${style}</style>
<body>
<noscript>The dashboard needs JavaScript. In a terminal, use <code>distkv status</code>.</noscript>
<div id="app"></div>
<!-- This page contains Preact.\n\n${read(join(preact, "LICENSE"))}-->
<script>${script}</script>
`
  const policy = [
    "default-src 'none'",
    `script-src ${computeHash(script)}`,
    `style-src ${computeHash(style)}`,
    "connect-src 'self'",
    "img-src data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'"
  ].join("; ")
  return { html, policy }
}

/** The module that replaces `DashboardPage.ts` in a build. */
export const pageModule = async () => `export const loadPage = async () => (${JSON.stringify(await buildPage())})\n`

if (import.meta.main) console.log(JSON.stringify(await buildPage()))

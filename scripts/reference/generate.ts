/** `npm run reference`: writes the generated pages of `docs/reference`. With `--check`, fails if one is out of date. */
import { readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { parseArgs } from "node:util"
import { renderApi } from "./pages/Api.ts"
import { readCommands, renderCli } from "./pages/Cli.ts"
import { renderConfiguration } from "./pages/Configuration.ts"
import { readPromiseApi } from "./pages/Definitions.ts"
import { renderErrors } from "./pages/Errors.ts"
import { renderHttp } from "./pages/Http.ts"
import { renderMetrics } from "./pages/Metrics.ts"
import { renderRedisCommands } from "./pages/RedisCommands.ts"

const { check } = parseArgs({ options: { check: { type: "boolean", default: false } } }).values
const api = readPromiseApi()
const commands = await readCommands()

const pages: Readonly<Record<string, string>> = {
  api: renderApi(api),
  cli: renderCli(commands),
  configuration: await renderConfiguration(
    api,
    ["distkv start", "distkv run"].flatMap((name) => commands.get(name)!.flags)
  ),
  errors: await renderErrors(api),
  http: await renderHttp(),
  metrics: await renderMetrics(),
  "redis-commands": await renderRedisCommands()
}

for (const [name, text] of Object.entries(pages)) {
  const file = join(import.meta.dirname, "../../docs/reference", `${name}.md`)
  if (!check) writeFileSync(file, text)
  else if (readFileSync(file, "utf8") !== text) {
    console.error(`docs/reference/${name}.md differs from its definitions`)
    process.exitCode = 1
  }
}

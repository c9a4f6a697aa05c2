/** Reads the names that the generated pages of the reference define. `npm test` checks those pages against the code. */
import { read } from "../Pages.ts"

/** The text below each heading of a page. */
const readSections = (page: string): ReadonlyMap<string, string> =>
  new Map(
    read(`docs/reference/${page}.md`).replace(/^```.*?^```/gms, "").split(/^#+ /m).slice(1)
      .map((text) => [text.split("\n", 1)[0]!, text])
  )

const findAll = (text: string, pattern: RegExp): ReadonlyArray<string> => [...new Set(text.match(pattern))]

/** The name in the first cell of each row. */
const listRowNames = (text: string): ReadonlyArray<string> => findAll(text, /(?<=^\| \[?`)[\w.-]+/gm)

/** The calls and types of the Promise API with their members, and the options, variables, errors and the rest. */
export const readReferenceNames = (): Readonly<Record<string, ReadonlyArray<string>>> => {
  const whole = (page: string): string => [...readSections(page).values()].join("")
  const api = [...readSections("api")].filter(([heading]) => /^[\w.]+$/.test(heading))
  return {
    options: listRowNames(whole("configuration")),
    variables: findAll(whole("configuration"), /\bDISTKV_\w+/g),
    errors: listRowNames(whole("errors")),
    metrics: listRowNames(whole("metrics")),
    redis: findAll(readSections("redis-commands").get("Redis commands")!, /(?<=`)[A-Z][A-Z_ -]+(?=`)/g),
    api: api.flatMap(([heading, text]) => [heading, ...listRowNames(text).map((name) => `${heading}.${name}`)])
  }
}

/** The variable of each flag, by command. The global flags are those of the empty command. */
export const readCommands = (): Readonly<Record<string, Record<string, string | null>>> => {
  const sections = readSections("cli")
  const listFlags = (text = ""): Record<string, string | null> =>
    Object.fromEntries(
      Array.from(text.matchAll(/^\| `--([\w-]+).*\| `?(\w*)`? \|$/gm), ([, flag = "", name]) => [flag, name || null])
    )
  const commands = [...sections].filter(([heading]) => heading.startsWith("distkv ")).map(([heading, text]) => [
    heading.slice("distkv ".length),
    { ...text.includes("(#connection-flags)") && listFlags(sections.get("Connection flags")), ...listFlags(text) }
  ])
  return { "": listFlags(sections.get("Global flags")), ...Object.fromEntries(commands) }
}

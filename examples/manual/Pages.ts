/** Reads the manual's pages and their examples. `CONTRIBUTING.md` explains the comments above an example. */
import * as fs from "node:fs"
import * as os from "node:os"
import * as path from "node:path"
import { isDeepStrictEqual } from "node:util"

export const root: string = path.join(import.meta.dirname, "../..")

export const read = (file: string): string => fs.readFileSync(path.join(root, file), "utf8")

export const pages: ReadonlyArray<string> = fs.globSync("docs/**/*.md", { cwd: root }).sort()

export interface Block {
  readonly language: string
  readonly code: string
  /** The comments above it, such as `file: app.ts`, split at the colon. */
  readonly marks: ReadonlyMap<string, string>
}

export const readBlocks = (page: string): ReadonlyArray<Block> =>
  Array.from(
    read(page).matchAll(/((?:^<!-- [^\n]* -->\n)*)^```(\w+)\n(.*?)^```/gms),
    ([, comments = "", language = "", code = ""]) => ({
      language,
      code,
      marks: new Map(Array.from(comments.matchAll(/<!-- (.*?)(?:: (.*))? -->/g), ([, a = "", b = ""]) => [a, b]))
    })
  )

/** False for a block that is only shown, such as output, or commands that need something that tests lack. */
const isExample = ({ language, marks }: Block): boolean =>
  !marks.has("not run") && (marks.size > 0 || language === "ts" || language === "sh")

const frozenFolder = "examples/manual/frozen/"

/** True if today's page has other examples than its frozen copy, or is gone. */
const hasChanged = (page: string): boolean =>
  !pages.includes(page) || !isDeepStrictEqual(readBlocks(page).filter(isExample), readBlocks(frozenFolder + page))

/** The pages whose examples are tested: today's, and those of 0.9.0 that differ from today's. */
export const testedPages: ReadonlyArray<string> = [
  ...pages,
  ...fs.globSync("docs/**/*.md", { cwd: path.join(root, frozenFolder) }).sort().filter(hasChanged)
    .map((page) => frozenFolder + page)
]

/** The page with the `@example`s of the source's comments. Each stands alone, and has no imports. */
const apiPage = "docs/reference/api.md"

const completeExample = (code: string): string =>
  `import { connect, Guard, Op, open } from "distkv/promises"\nimport { z } from "zod"\n${
    code.includes(" kv = ") ? "" : "await using kv = await open({ memory: true })\n"
  }${code}`

/** The programs in the unmarked TypeScript blocks of a page. A block without imports continues the one before it. */
export const readPrograms = (page: string): ReadonlyArray<string> => {
  const programs: Array<string> = []
  for (const { code, language, marks } of readBlocks(page)) {
    if (language !== "ts" || marks.size > 0) continue
    if (page.endsWith(apiPage)) programs.push(completeExample(code))
    else programs.push(code.startsWith("import ") ? code : `${programs.pop() ?? ""}${code}`)
  }
  return programs
}

/** The output that the comments of an example promise. */
export const listPromised = (code: string): ReadonlyArray<string> => code.match(/(?<=(?:\/\/|#) => ).*/g) ?? []

/** An empty folder in which distkv is installed. */
export const makeProject = (): string => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "distkv-manual-"))
  fs.symlinkSync(path.join(root, "examples/node_modules"), path.join(folder, "node_modules"))
  fs.writeFileSync(path.join(folder, "package.json"), '{"type":"module"}')
  return folder
}

/** Finds the tests that the page of guarantees cites. */
import type { Variant } from "./Variants.ts"

/** The files and commands in the page's tables, beside the promises. */
const listCitations = (page: string): ReadonlyArray<string> =>
  Array.from(page.matchAll(/^\|[^|]*\|(.*)\|$/gm), ([, cell = ""]) => cell)
    .flatMap((cell) => cell.match(/(?<=`)(npm [^`]+|[^`\s]+\.ts)(?=`)/g) ?? [])

/** Throws if a citation is in neither the gate nor the queue. The gate has every file but the long tests. */
export const findCitedVariants = (
  page: string,
  files: ReadonlyArray<string>,
  variants: ReadonlyArray<Variant>
): ReadonlySet<Variant> => {
  const citations = listCitations(page)
  if (citations.length === 0) throw new Error("the page of guarantees has no table that cites a test")
  return new Set(citations.flatMap((citation) => {
    const paths = files.filter((path) => `/${path}`.endsWith(`/${citation}`))
    const found = variants.filter(({ commands }) =>
      commands.some((command) =>
        command.split(" --only ")[0] === citation || command === citation ||
        command.split(" ").some((word) => paths.includes(word))
      )
    )
    if (found.length > 0 || paths.some((path) => !path.endsWith(".long.test.ts"))) return found
    throw new Error(`a guarantee cites ${citation}, which is in neither the gate nor the queue`)
  }))
}

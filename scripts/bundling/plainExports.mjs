/**
 * Rolldown exports each name of a CommonJS chunk through a getter, so that importers see later assignments. One request
 * then makes hundreds of getter calls. A name that is never assigned needs none.
 */
import { parseSync, Visitor } from "rolldown/utils"

/** These stand at the end of a chunk, where its source map has no entries. */
const getter =
  /^Object\.defineProperty\(exports, "([\w$]+)", \{\s*enumerable: true,\s*get: function\(\) \{\s*return ([\w$]+);\s*\}\s*\}\);$/gm

/**
 * The names that the code may assign after their declaration. Scopes are ignored, which only keeps a few more getters.
 * @param {string} code
 */
const listAssigned = (code) => {
  const { program } = parseSync("chunk.cjs", code)
  /** @type {Set<string>} */
  const names = new Set()
  /** @param {{ type: string, start: number, end: number }} target */
  const add = ({ end, start, type }) => {
    if (type !== "MemberExpression") { for (const name of code.slice(start, end).split(/[^\w$]+/)) names.add(name) }
  }
  new Visitor({
    AssignmentExpression: ({ left }) => add(left),
    UpdateExpression: ({ argument }) => add(argument),
    ForInStatement: ({ left }) => add(left),
    ForOfStatement: ({ left }) => add(left)
  }).visit(program)
  for (const node of program.body) {
    if (node.type !== "VariableDeclaration" || node.kind !== "const") continue
    for (const { id } of node.declarations) if (id.type === "Identifier") names.delete(id.name)
  }
  return names
}

/**
 * Replaces the getters of constant names by properties.
 * @param {string} code In ASCII, so that the parser's offsets are those of the string.
 */
export const exportPlainly = (code) => {
  const assigned = listAssigned(code)
  return code.replace(getter, (whole, name, local) => assigned.has(local) ? whole : `exports.${name} = ${local};`)
}

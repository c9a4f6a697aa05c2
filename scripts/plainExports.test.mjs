import { runInNewContext } from "node:vm"
import { assert, it } from "vitest"
import { exportPlainly } from "./bundling/plainExports.mjs"

/** @param {string} name */
const exportByGetter = (name) =>
  `Object.defineProperty(exports, "${name}", {\n\tenumerable: true,\n\tget: function() {\n\t\treturn ${name};\n\t}\n});`

it("a chunk exports constant names as properties, and importers still see each assignment", () => {
  const source = `const fixed = 1; var holder = { a: 0 }; let set, counted = 0, unpacked, looped
function change() {
  set = 1; counted++; [{ unpacked }] = [{ unpacked: 1 }]; for (looped of [1]); holder.a = 1
  { let fixed; fixed = 2 }
}`
  const [constant, changing] = [["fixed", "holder", "change"], ["set", "counted", "unpacked", "looped"]]
  /** @type {Record<string, unknown> & { change?: () => void }} */
  const exports = {}
  runInNewContext(exportPlainly([source, ...[...constant, ...changing].map(exportByGetter)].join("\n")), { exports })
  exports.change?.()
  assert.deepStrictEqual(changing.map((name) => exports[name]), [1, 1, 1, 1])
  const isPlain = (/** @type {string} */ name) => "value" in (Object.getOwnPropertyDescriptor(exports, name) ?? {})
  assert.deepStrictEqual(Object.keys(exports).filter(isPlain), constant)
})

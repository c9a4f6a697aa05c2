/** Rewrites a copy of the built declarations, so that typedoc shows what Effect's types hide. */

/** A service's calls are a type argument of its base class. An interface of the same name makes them members. */
const showCalls = (text: string): string =>
  text.replace(
    /^declare const (\w+)_base: Context\.ServiceClass</gm,
    `type $1_calls = (typeof $1_base)["Service"];\nexport interface $1 extends $1_calls {}\n$&`
  )

const comment = String.raw`/\*\*(?:[^*]|\*(?!/))*\*/\n`

/** A type without a comment gets that of the Schema with its name. */
const shareComments = (text: string): string =>
  text.replace(/(?<!\*\/\n)^export (?:interface|type) (\w+)/gm, (declaration, name) => {
    const [, shared = ""] = new RegExp(`^(${comment})export declare const ${name}:`, "m").exec(text) ?? []
    return shared + declaration
  })

/** `typeof Member.Type` tells a reader nothing, so the type itself is shown. */
const showSchemaTypes = (text: string): string =>
  text.replace(/\*\/\n(export type (\w+) = typeof \2\.Type;)/g, (_, declaration, name) => {
    const tag = text.includes(`const ${name}: Schema.Struct<`) ? "@interface" : "@useDeclaredType"
    return `\n * ${tag}\n */\n${declaration}`
  })

/** Options that are derived from a table of settings are shown field by field. */
const showSettings = (text: string): string =>
  text.replace(/\*\/\n(export type \w+ = Setting\.Inputs<)/g, "\n * @interface\n */\n$1")

/** Without a statement between them, a file's opening comment would describe its first namespace. */
const detachOpening = (text: string): string => text.replace(/\*\/\n(?=export \* as )/, "$&export {};\n")

export const showTypes = (text: string): string =>
  [showCalls, shareComments, showSchemaTypes, showSettings, detachOpening].reduce((last, step) => step(last), text)

/** Makes a file's opening comment the description of the entry point or namespace `name`. */
export const describeModule = (text: string, name: string): string => text.replace("*/", `\n * @module ${name}\n */`)

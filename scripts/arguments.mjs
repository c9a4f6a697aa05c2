// Parses the arguments of the commands in package.json.
import { parseArgs } from "node:util"

/**
 * Prints the usage and exits: with status 2 after a mistake, otherwise with 0.
 * @param {string} usage
 * @param {string} [mistake]
 * @returns {never}
 */
export const endWithUsage = (usage, mistake) => {
  if (mistake === undefined) console.log(`usage: ${usage}`)
  else console.error(`${mistake}\nusage: ${usage}`)
  return process.exit(mistake === undefined ? 0 : 2)
}

/**
 * Parses the options and the words between them, and exits if they are invalid.
 * @template {import("node:util").ParseArgsOptionsConfig} O
 * @param {string} usage
 * @param {O} options
 */
export const readCommandLine = (usage, options, allowPositionals = true) => {
  if (process.argv.slice(2).some((word) => word === "--help" || word === "-h")) endWithUsage(usage)
  try {
    return parseArgs({ options, allowPositionals })
  } catch (error) {
    return endWithUsage(usage, /** @type {Error} */ (error).message)
  }
}

/**
 * The same for a command that takes only options.
 * @template {import("node:util").ParseArgsOptionsConfig} O
 * @param {string} usage
 * @param {O} options
 */
export const readArguments = (usage, options) => readCommandLine(usage, options, false).values

/**
 * Parses an option's value as a non-negative number.
 * @param {string} usage
 * @param {string} name
 * @param {string} text
 */
export const parseNumber = (usage, name, text) =>
  /^\d+(\.\d+)?$/.test(text) ? Number(text) : endWithUsage(usage, `--${name} must be a number`)

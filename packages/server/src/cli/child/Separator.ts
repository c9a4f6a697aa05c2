/** The `--` between the arguments of distkv and those of a command that it runs. */

/** False if the parser took words after `--` for missing arguments, or surplus ones before it for the command. */
export const followsSeparator = (words: ReadonlyArray<string>): boolean => {
  const separator = process.argv.indexOf("--")
  return words.length === (separator < 0 ? 0 : process.argv.length - separator - 1)
}

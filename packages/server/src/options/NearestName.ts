/** Guesses which variable a misspelt one was meant to be. */

/** The pairs of neighbouring letters, without the prefix that all names have. */
const listPairs = (name: string): ReadonlyArray<string> => {
  const letters = `^${name.toUpperCase().replace(/^DISTKV|_/g, "")}$`
  return Array.from({ length: letters.length - 1 }, (_, at) => letters.slice(at, at + 2))
}

/** The share of pairs that both have. Unlike an edit distance, it tolerates a word that is added, missing or moved. */
const measureSimilarity = (a: string, b: string): number => {
  const [first, second] = [new Set(listPairs(a)), new Set(listPairs(b))]
  const common = [...first].filter((pair) => second.has(pair)).length
  const [given, known] = [a.split("_"), b.split("_")]
  // The last word says what a setting is, and the others only where it belongs.
  const hints = [given.at(-1) === known.at(-1), known.every((word) => given.includes(word))]
  return 2 * common / (first.size + second.size) + 0.1 * hints.filter(Boolean).length
}

/** `known` must not be empty. */
export const findNearestName = (name: string, known: Iterable<string>): string =>
  [...known].reduce((best, one) => measureSimilarity(name, one) > measureSimilarity(name, best) ? one : best)

/** True for a probable misspelling. Two swapped letters in a short name are just within this limit. */
export const isClose = (name: string, known: string): boolean => measureSimilarity(name, known) >= 0.55

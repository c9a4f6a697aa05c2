/** Numbers, sizes, times and names as text. */

export const count = (value: number | string): string => Number(value).toLocaleString("en")

export const plural = (value: number, one: string, many = `${one}s`): string =>
  `${count(value)} ${value === 1 ? one : many}`

/** Rounds to a whole number, or below 10 to one decimal. */
export const rounded = (value: number): string => count(value.toFixed(value < 10 ? 1 : 0))

export const size = (bytes: number): string =>
  bytes < 1024
    ? plural(bytes, "byte")
    : bytes < 2 ** 20
    ? `${rounded(bytes / 1024)} KiB`
    : `${rounded(bytes / 2 ** 20)} MiB`

export const duration = (ms: number): string => {
  if (ms < 1000) return `${rounded(ms)} ms`
  if (ms < 120_000) return `${rounded(ms / 1000)} s`
  if (ms < 7_200_000) return `${rounded(ms / 60_000)} min`
  return ms < 172_800_000 ? `${rounded(ms / 3_600_000)} h` : `${rounded(ms / 86_400_000)} days`
}

export const clock = (at: number): string => new Date(at).toTimeString().slice(0, 8)

/** In the browser's time zone, like `clock`. */
export const dateAndClock = (at: number): string =>
  `${new Date(at).toLocaleDateString("en", { month: "short", day: "numeric" })}, ${clock(at)}`

/** Escapes characters that are invisible or reorder text, so that one key cannot pass for another. */
export const visible = (text: string): string =>
  text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]| $/gu, (found) => `\\u{${found.codePointAt(0)?.toString(16)}}`)

/** Turns an error message into a sentence. */
export const sentence = (text: string): string =>
  `${text.charAt(0).toUpperCase()}${text.slice(1)}${text.endsWith(".") ? "" : "."}`

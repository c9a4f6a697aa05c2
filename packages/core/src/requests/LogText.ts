/** Makes a message safe for a log of plain lines. */

/**
 * Messages can quote peers, files and jobs. Such text must not control a terminal or look like another record, so
 * control characters are escaped and further lines are indented.
 */
export const escapeLogText = (text: string): string =>
  text.replaceAll(
    /\p{Cc}/gu,
    (char) => char === "\n" ? "\n  " : `\\x${char.charCodeAt(0).toString(16).padStart(2, "0")}`
  )

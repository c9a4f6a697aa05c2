/** Reads a file that holds a token or another short line. */
import { readFileStart } from "@distkv/files/internal"
import { Effect } from "effect"

/** Enough for any token. The file may be a device without an end. */
const maxBytes = 4096

/** PowerShell writes redirected output as UTF-16. */
const detectEncoding = ([first]: Buffer): string => first === 0xff ? "utf-16le" : first === 0xfe ? "utf-16be" : "utf-8"

/** The text without the blanks around it. Fails with the code of the system's error. */
export const readTokenText = (file: string): Effect.Effect<string, string | undefined> =>
  Effect.tryPromise({
    try: async () => {
      const bytes = await readFileStart(file, maxBytes + 1)
      return new TextDecoder(detectEncoding(bytes)).decode(bytes).trim()
    },
    catch: (cause) => (cause as NodeJS.ErrnoException).code
  })

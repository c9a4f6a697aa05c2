/** Reads a file that holds a token or another short line. */
import { readFileStart } from "@distkv/files/internal"
import { decodeFile } from "@distkv/files/text"
import { Effect } from "effect"

/** Enough for any token. The file may be a device without an end. */
const maxBytes = 4096

/** The text without the blanks around it. Fails with the code of the system's error. */
export const readTokenText = (file: string): Effect.Effect<string, string | undefined> =>
  Effect.tryPromise({
    try: async () => decodeFile(await readFileStart(file, maxBytes + 1)).trim(),
    catch: (cause) => (cause as NodeJS.ErrnoException).code
  })

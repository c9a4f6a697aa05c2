/** Decodes the files that people save. It needs nothing of Node, so the client can import it. */
import { getBOMEncoding } from "@exodus/bytes/encoding-lite.js"

/** The encoding that the byte order mark names, or else UTF-8. PowerShell writes redirected output as UTF-16. */
export const findEncoding = (beginning: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" =>
  getBOMEncoding(beginning) ?? "utf-8"

/** The text without its byte order mark. With `fatal`, it throws for bytes that are not text. */
export const decodeFile = (content: Uint8Array, options?: { readonly fatal: boolean }): string =>
  new TextDecoder(findEncoding(content), options).decode(content)

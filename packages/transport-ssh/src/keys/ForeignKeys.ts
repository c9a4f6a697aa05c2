/**
 * Key files of other programs. They are read if Node can read them; otherwise the error names the command that converts
 * them.
 */
import { createPrivateKey, type KeyObject } from "node:crypto"
import { writeEd25519 } from "./OpenSshKey.ts"

/** The reason why a file cannot be used as a public key; null if it may be a line of authorized_keys. */
export const foreignPublicKey = (text: string, file: string): string | null => {
  if (text.includes("PRIVATE KEY-----")) return `is a private key; use the public key instead (${file}.pub)`
  if (text.startsWith("PuTTY-User-Key-File-")) {
    return `is a PuTTY private key; run puttygen -L '${file}' and use the public key that it prints`
  }
  if (text.includes("---- BEGIN SSH2 PUBLIC KEY ----")) {
    return `is a public key in PuTTY's format; run ssh-keygen -i -f '${file}' and use the key that it prints`
  }
  if (text.includes("PUBLIC KEY-----")) {
    return "is a public key in PEM format; use the line that distkv keys show prints on that node"
  }
  return null
}

/** The reason why a private key cannot be read, and how to convert it. */
export const unreadablePrivateKey = (text: string, file: string): string => {
  if (text.startsWith("PuTTY-User-Key-File-")) {
    return `it is in PuTTY's format; run puttygen '${file}' -O private-openssh -o '${file}.new' and replace it with ` +
      "the new file"
  }
  if (text.includes("BEGIN ENCRYPTED PRIVATE KEY")) {
    return `it is encrypted with a passphrase; run openssl pkey -in '${file}' -out '${file}.new' and replace it with ` +
      "the new file"
  }
  return "it is damaged, or not in OpenSSH or PEM format; move it away and run distkv init to create a new one"
}

/**
 * Removes what editors may add: a byte order mark (here decoded as Latin-1), blanks at the ends of lines, carriage
 * returns.
 */
export const cleanPem = (text: string): string =>
  text.replace(/^\u00EF\u00BB\u00BF/, "").replace(/[ \t]*(\r\n?|\n)/g, "\n")

const inOpenSsh = (key: KeyObject): string | null => {
  switch (key.asymmetricKeyType) {
    case "ed25519": {
      const { d = "", x = "" } = key.export({ format: "jwk" })
      return writeEd25519(Buffer.from(d, "base64url"), Buffer.from(x, "base64url"), "")
    }
    case "rsa":
      return key.export({ type: "pkcs1", format: "pem" }).toString()
    case "ec":
      return key.export({ type: "sec1", format: "pem" }).toString()
    default:
      return null
  }
}

/** Converts a key from PKCS#8, which openssl writes and ssh2 cannot read. Returns any other text unchanged. */
export const fromPkcs8 = (text: string): string => {
  if (!text.includes("-----BEGIN PRIVATE KEY-----")) return text
  try {
    return inOpenSsh(createPrivateKey(text)) ?? text
  } catch {
    // The key is damaged; parsing the text will report that.
    return text
  }
}

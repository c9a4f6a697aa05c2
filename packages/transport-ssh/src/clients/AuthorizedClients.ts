/**
 * The lines of `authorized.clients`: OpenSSH's authorized_keys format with the options `role` and `prefix`. A line with
 * any other option is refused, because ignoring a restriction would widen access.
 */
import type { Rights } from "@distkv/core"
import { flawOfRights } from "@distkv/core/internal"
import { type AuthorizedKey, type ParsedKeys, parseKeyFile } from "../keys/AuthorizedKeys.ts"

export const clientsFile = "authorized.clients"

export interface ClientKey extends AuthorizedKey {
  readonly rights: Rights
}

export const isClientKey = (key: AuthorizedKey): key is ClientKey => "rights" in key

const roles = ["read", "write", "admin"] as const

/** As in OpenSSH, a backslash escapes only a quote. */
const option = /^([\w-]+)(?:=(?:"((?:\\"|\\(?!")|[^"\\])*)"|([\w./:@-]+)))?(?:,(?!$)|$)/

const withRights = (key: AuthorizedKey, options: string): ClientKey | string => {
  if (/\b(?:role|prefix)=/i.test(key.comment)) return "role and prefix must come before the key, not after it"
  let role: Rights["role"] | undefined
  const prefixes: Array<string> = []
  for (let rest = options; rest !== "";) {
    const [whole, name, quoted, bare] = option.exec(rest) ?? []
    if (whole === undefined || name === undefined) return 'options must be written as role="write",prefix="app/"'
    rest = rest.slice(whole.length)
    const value = quoted?.replaceAll('\\"', '"') ?? bare ?? ""
    if (name.toLowerCase() === "prefix") prefixes.push(value)
    else if (name.toLowerCase() !== "role") return `the option ${name} is not supported; only role and prefix are`
    else if (role !== undefined) return "there is more than one role"
    else {
      role = roles.find((known) => known === value)
      if (role === undefined) return `the role must be read, write or admin, not ${JSON.stringify(value)}`
    }
  }
  const name = key.comment.replace(/\p{C}+/gu, " ").slice(0, 128).toWellFormed() || key.fingerprint
  const rights = { name, role: role ?? "read", prefixes }
  return flawOfRights(rights) ?? { ...key, rights }
}

/** Parses a whole file. Never fails: lines that grant nothing are listed with the reason. */
export const parseAuthorizedClients = (file: Uint8Array | string): ParsedKeys<ClientKey> =>
  parseKeyFile(file, withRights, (first) => `the key is already on line ${first.line}; put all its prefixes there`)

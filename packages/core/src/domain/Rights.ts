/** The rights of a remote caller: a role, for the keys below some prefixes. */
import { Schema } from "effect"
import { isKey } from "./Entry.ts"

/** Each role includes those before it. `admin` also manages the cluster and its tokens. */
export const AccessRole = Schema.Literals(["read", "write", "admin"])
export type AccessRole = typeof AccessRole.Type

/** A caller's role, and the keys to which it applies. */
export interface Rights {
  /** The caller's name, for people. */
  readonly name: string
  readonly role: AccessRole
  /** The caller reaches only keys that begin with one of these. Without any, it reaches all keys. */
  readonly prefixes: ReadonlyArray<string>
}

/** The maximum number of prefixes in a caller's rights. */
export const maxPrefixes = 32

/** True if `role` includes `needed`. */
export const hasRole = (role: AccessRole, needed: AccessRole): boolean =>
  role === needed || role === "admin" || needed === "read"

/** Why a role cannot have these prefixes; null if it can. */
export const flawOfRights = ({ prefixes, role }: Omit<Rights, "name">): string | null => {
  if (prefixes.length > maxPrefixes) return `there can be at most ${maxPrefixes} prefixes`
  if (!prefixes.every(isKey)) return "a prefix must have 1 to 1,024 bytes in UTF-8; for all keys, give no prefix"
  return role === "admin" && prefixes.length > 0
    ? "the role admin cannot have prefixes, because it can take backups and create tokens; use the role write"
    : null
}

/**
 * Conditional requests (RFC 9110 §13). The value's bytes and the JSON entry are two representations, each with a strong
 * tag of its own: `"<modRevision>"` and `"<modRevision>-json"`. Any other tag is well-formed and matches nothing.
 */
import { InvalidRequest } from "@distkv/core"
import { Result } from "effect"

/** An entity tag of an entry. */
interface Tag {
  readonly revision: number
  readonly json: boolean
  readonly weak: boolean
}

/** The tags of a precondition: any existing entry, or a list without the tags that no entry can have. */
export type Tags = "any" | ReadonlyArray<Tag>

/** The preconditions of a request. */
export interface Condition {
  readonly ifMatch: Tags | undefined
  readonly ifNoneMatch: Tags | undefined
}

/** The entity tag of an entry's bytes, or of its JSON form. */
export const tagOf = (modRevision: number, json: boolean): string => json ? `"${modRevision}-json"` : `"${modRevision}"`

/** One element of a list with the comma after it. Elements may be empty (RFC 9110 §5.6.1). */
const element = /[ \t]*(?:(W\/)?"([\x21\x23-\x7e\x80-\xff]*)"[ \t]*)?(?:,|$)/y

/** The content of an entry's tag, between its quotes. */
const ownTag = /^([1-9][0-9]{0,15})(-json)?$/

/** Parses the header of a precondition. The result is undefined if the header is absent. */
export const parseTags = (
  header: string | undefined,
  name: string
): Result.Result<Tags | undefined, InvalidRequest> => {
  if (header === undefined) return Result.succeed(undefined)
  if (header === "*") return Result.succeed("any")
  const tags: Array<Tag> = []
  element.lastIndex = 0
  while (element.lastIndex < header.length) {
    const match = element.exec(header)
    if (match === null) {
      return Result.fail(new InvalidRequest({ message: `${name} must be * or a list of entity tags like "7"` }))
    }
    const [, digits, json] = ownTag.exec(match[2] ?? "") ?? []
    const revision = Number(digits)
    if (Number.isSafeInteger(revision)) {
      tags.push({ revision, json: json !== undefined, weak: match[1] !== undefined })
    }
  }
  return Result.succeed(tags)
}

/** Evaluates `If-Match` for one representation of an entry. The comparison is strong, so weak tags never match. */
export const isMatched = (tags: Tags, modRevision: number, json: boolean): boolean =>
  tags === "any" || tags.some((tag) => !tag.weak && tag.json === json && tag.revision === modRevision)

/** True if `If-None-Match` names this representation of an entry. Weak tags match too. */
export const isKnown = (tags: Tags, modRevision: number, json: boolean): boolean =>
  tags === "any" || tags.some((tag) => tag.json === json && tag.revision === modRevision)

/**
 * The revisions at which `If-Match` allows a write, without those that `If-None-Match` excludes. The tags of both
 * representations count, because both stand for the same state.
 */
const revisionsOf = (ifMatch: ReadonlyArray<Tag>, ifNoneMatch: Tags | undefined): ReadonlySet<number> =>
  new Set(
    ifMatch.filter((tag) => !tag.weak && !excludes(ifNoneMatch, tag.revision)).map((tag) => tag.revision)
  )

const excludes = (ifNoneMatch: Tags | undefined, revision: number): boolean =>
  ifNoneMatch === "any" || (ifNoneMatch !== undefined && ifNoneMatch.some((tag) => tag.revision === revision))

/** Evaluates the preconditions of a write. `modRevision` is null if the key is absent. */
export const holds = ({ ifMatch, ifNoneMatch }: Condition, modRevision: number | null): boolean => {
  if (modRevision === null) return ifMatch === undefined
  if (excludes(ifNoneMatch, modRevision)) return false
  return ifMatch === undefined || ifMatch === "any" || revisionsOf(ifMatch, undefined).has(modRevision)
}

/**
 * Reduces the preconditions of a write to the single revision that the store compares, with 0 for an absent key.
 * Undefined if there is not exactly one.
 */
export const revisionOf = ({ ifMatch, ifNoneMatch }: Condition): number | undefined => {
  if (ifMatch === undefined) return ifNoneMatch === "any" ? 0 : undefined
  if (ifMatch === "any") return undefined
  const [first, second] = revisionsOf(ifMatch, ifNoneMatch)
  return second === undefined ? first : undefined
}

/** True if the only condition is that the entry exists. */
export const isPresence = ({ ifMatch, ifNoneMatch }: Condition): boolean =>
  ifMatch === "any" && ifNoneMatch === undefined

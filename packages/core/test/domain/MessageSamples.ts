/** Makes messages that a node could send from any values of their Schema. */
import type { Outcome } from "../../src/domain/Command.ts"
import type { AppendRequest, PeerMessage, PeerMessageFields } from "../../src/domain/PeerMessage.ts"
import type { LogIndex } from "../../src/domain/Position.ts"
import { entryOf } from "../../src/store/Commands.ts"

/** The append with its entries moved to where an append may have them: after `previous`, terms never falling. */
export const placed = (append: Extract<PeerMessageFields, { _tag: "AppendRequest" }>): AppendRequest => {
  const terms = [append.term, append.previous.term, ...append.entries.map((entry) => entry.term)].sort((a, b) => a - b)
  const previous = {
    term: terms[0] ?? append.term,
    index: Math.min(append.previous.index, Number.MAX_SAFE_INTEGER - append.entries.length) as LogIndex
  }
  return {
    ...append,
    term: terms.at(-1) ?? append.term,
    previous,
    entries: append.entries.map((fields, i) =>
      entryOf({ ...fields, term: terms[i + 1] ?? fields.term, index: (previous.index + i + 1) as LogIndex })
    )
  }
}

/** A delete that answers with its entry has deleted just that one. */
export const counted = (outcome: Outcome): Outcome =>
  outcome._tag === "Deleted" && outcome.previous !== undefined
    ? { ...outcome, deleted: outcome.previous === null ? 0 : 1 }
    : outcome

export const messageOf = (fields: PeerMessageFields): PeerMessage =>
  fields._tag === "AppendRequest"
    ? placed(fields)
    : fields._tag === "ForwardReply" && fields.result._tag === "Applied"
    ? { ...fields, result: { ...fields.result, outcome: counted(fields.result.outcome) } }
    : fields

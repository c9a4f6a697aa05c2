/** Recognises the keys of jobs among all keys, whatever the prefix of their queue. `JobRecord.ts` lists them. */

export interface ReadyKeyParts {
  /** The queue's `<prefix><name>`. */
  readonly base: string
  /** The 16 digits of the priority and the time. */
  readonly due: string
  readonly id: string
}

/** Undefined for a key that does not have the form of a `ready` key. */
export const splitReadyKey = (key: string): ReadyKeyParts | undefined => {
  const found = /^(.*)\/ready\/(\d{16})\/\d{16}\/([^/]*)$/s.exec(key)
  return found === null ? undefined : { base: found[1]!, due: found[2]!, id: found[3]! }
}

/** The base of the queue. Undefined for a key that does not have the form of a `claim` key. */
export const findQueueOfClaim = (key: string): string | undefined => /^(.*)\/claim\/[^/]*$/s.exec(key)?.[1]

/** Log entries for tests of one node's roles. */
import type { Key } from "../../src/domain/Entry.ts"
import type { LogEntry } from "../../src/domain/LogEntry.ts"
import type { Membership } from "../../src/domain/Membership.ts"
import { stamp } from "../../src/formats/RecordCodec.ts"
import { encodeCommand } from "../../src/store/Commands.ts"
import { index, term } from "./rules/Logs.ts"

export const put = (termOf: number, indexOf: number, key = `k${indexOf}`, bytes = 1): LogEntry =>
  stamp(putRecord(key, bytes), term(termOf), index(indexOf))

export const configure = (termOf: number, indexOf: number, membership: Membership): LogEntry =>
  stamp(encodeCommand({ _tag: "Configure", membership }), term(termOf), index(indexOf))

export const putRecord = (key: string, bytes = 1): Uint8Array =>
  encodeCommand({
    _tag: "Put",
    key: key as Key,
    value: new Uint8Array(bytes).fill(1),
    ifRevision: null,
    previous: false,
    leaseId: null
  })

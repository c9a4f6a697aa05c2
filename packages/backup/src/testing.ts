/** `@distkv/backup/internal/testing`: the parts of the backup that the simulator and tests use. */
export { backupTo, openChain } from "./Backup.ts"
export { numberOf, recordKey, recordsPrefix } from "./chain/Chain.ts"
export { partKey } from "./chain/Parts.ts"
export { type Base, decodeRecord, encodeRecord, headOfEpoch, type Link, withBase } from "./chain/Record.ts"
export { declareDead, type Moment, restoreMoment, verifyChain } from "./Restoring.ts"
export { rewindChain, type Rewound } from "./Rewinding.ts"

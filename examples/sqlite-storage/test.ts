import { testStorage } from "distkv/testing"
import { test } from "node:test"
import { damageEntry, damageRecord } from "./Damage.ts"
import { sqliteStorage } from "./SqliteStorage.ts"

await testStorage(test, { layer: sqliteStorage, damageRecord, damageEntry })

import { explore } from "@distkv/promises/testing"
import { strictEqual } from "node:assert"
import { test } from "node:test"
import listCases from "./cases.js"

for (const [name, run] of listCases(explore, strictEqual)) await test(name, run)

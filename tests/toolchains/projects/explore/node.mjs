import { explore, program } from "@distkv/promises/testing"
import { strictEqual } from "node:assert"
import { test } from "node:test"
import listCases from "./cases.js"

for (const [name, run] of listCases({ explore, program }, strictEqual)) await test(name, run)

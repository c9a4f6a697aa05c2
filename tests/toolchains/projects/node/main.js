import * as distkv from "distkv/promises"
import { deepEqual, equal } from "node:assert/strict"
import { createRequire } from "node:module"
import { setTimeout } from "node:timers/promises"
import { exercise } from "./exercise.mjs"

const required = createRequire(import.meta.url)("distkv/promises")
deepEqual(Object.keys(distkv).sort(), Object.keys(required).sort())
for (const [name, value] of Object.entries(distkv)) equal(value, required[name], `one instance of ${name}`)

const threads = new Set()
process.on("worker", (worker) => threads.add(worker.once("exit", () => threads.delete(worker))))
console.log(await exercise(distkv, process.argv[2]))
// Jest loads the package anew for each test file, so a thread that stayed would be a leak.
for (let waits = 0; threads.size > 0 && waits < 300; waits++) await setTimeout(100)
equal(threads.size, 0, "no thread outlives the nodes")

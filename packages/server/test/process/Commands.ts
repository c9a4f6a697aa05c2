/** Runs commands without the cost of a process, if they need none. */
import { isFull } from "@distkv/harness"
import type { Effect } from "effect"
import { runInProcess } from "../cli/InProcess.ts"
import { type Ended, patience, runProgram, type SpawnOptions, type TestFailed, within } from "./TestNode.ts"

/** These commands handle no signals, open no store, and do not end their process. */
const plain = /^(get|set|delete|list|txn|compact|status|member|transfer|token|keys|init|lease (?!keepalive))/

/**
 * Runs a command and waits for its end. A plain command runs in the test's process, which takes milliseconds instead
 * of half a second. In `npm run test:full`, each command has its own process.
 */
export const runCommand = (
  args: ReadonlyArray<string>,
  options: Pick<SpawnOptions, "env" | "input"> = {}
): Effect.Effect<Pick<Ended, "status" | "stdout" | "stderr">, TestFailed> =>
  isFull || options.input !== undefined || !plain.test(args.join(" "))
    ? runProgram(args, options)
    : within(`distkv ${args.join(" ")} ends`, patience, runInProcess(args, { env: options.env ?? {} }))

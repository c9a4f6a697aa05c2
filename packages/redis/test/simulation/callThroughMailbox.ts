import type { ToThread } from "../../src/execution/CallRunner.ts"
import { Mailbox } from "../../src/execution/Mailbox.ts"
import type { Runner } from "../../src/execution/Runner.ts"

/** Calls a runner at once, but passes arguments and results as its thread would. */
export const callThroughMailbox = (runner: Runner): (...call: ToThread) => unknown => {
  const node = new Mailbox()
  const thread = new Mailbox(node.memory)
  const run = ([name, args]: ToThread): unknown => Reflect.apply(runner[name], runner, args)
  return (...call) => {
    if (!node.putCall(...call)) return run(call)
    const result = run(thread.takeCall()!)
    return thread.putResult(result) ? node.takeResult() : result
  }
}

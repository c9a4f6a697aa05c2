/** The option `signal`. The service refuses options that it does not know, so it must not see this one. */
import { capture } from "@distkv/core/internal/contract"
import type { Abortable } from "../api/Keys.ts"
import { invalid, toError } from "./Failures.ts"

/** The options that go on to the service. */
export type Rest<Options> = Omit<Options, "signal"> | undefined

export const hasSignal = (options: unknown): options is Abortable =>
  typeof options === "object" && options !== null && "signal" in options

/** The rest is a copy. Options that are not an object are passed on, for the service to refuse. */
export const splitSignal = <Options extends Abortable>(
  options: Options | undefined
): readonly [signal: AbortSignal | undefined, rest: Rest<Options>] => {
  if (!hasSignal(options)) return [undefined, capture(options)]
  const { signal, ...rest } = capture(options)
  if (signal != null && typeof signal.addEventListener !== "function") {
    throw toError(invalid("signal must be an AbortSignal, such as controller.signal"))
  }
  return [signal ?? undefined, rest]
}

/** The listeners of one signal. The platform keeps its own in a list, which it searches for each change. */
class Listeners extends Set<() => void> {
  readonly notify = (): void => {
    for (const listener of this) listener()
  }
}

const listenersBySignal = new WeakMap<AbortSignal, Listeners>()

/** Calls `listener` when the signal is aborted. All calls that share a signal share one listener of it. */
export const addAbortListener = (signal: AbortSignal, listener: () => void): void => {
  let listeners = listenersBySignal.get(signal)
  if (listeners === undefined) listenersBySignal.set(signal, listeners = new Listeners())
  if (listeners.size === 0) signal.addEventListener("abort", listeners.notify)
  listeners.add(listener)
}

export const removeAbortListener = (signal: AbortSignal | undefined, listener: () => void): void => {
  if (signal === undefined) return
  const listeners = listenersBySignal.get(signal)
  if (listeners?.delete(listener) === true && listeners.size === 0) {
    signal.removeEventListener("abort", listeners.notify)
  }
}

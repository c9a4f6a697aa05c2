/** The option `signal`. The service refuses options that it does not know, so it must not see this one. */
import type { Abortable } from "../api/Keys.ts"
import { invalid, toError } from "./Failures.ts"

/** The options that go on to the service. */
export type Rest<Options> = Omit<Options, "signal"> | undefined

export const hasSignal = (options: unknown): options is Abortable =>
  typeof options === "object" && options !== null && "signal" in options

/** Options that are not an object are passed on, for the service to refuse. */
export const splitSignal = <Options extends Abortable>(
  options: Options | undefined
): readonly [signal: AbortSignal | undefined, rest: Rest<Options>] => {
  if (!hasSignal(options)) return [undefined, options]
  const { signal, ...rest } = options
  if (signal != null && typeof signal.addEventListener !== "function") {
    throw toError(invalid("signal must be an AbortSignal, such as controller.signal"))
  }
  return [signal ?? undefined, rest]
}

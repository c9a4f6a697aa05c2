/** Selects the options of Node that the threads of a node and of Redis inherit. */

/** The options that decide how modules are found, what they may do, and how they connect and warn. */
const keptSwitches =
  /^--(preserve-symlinks|permission|allow-[\w-]+|no-addons|no-warnings|no-deprecation|enable-source-maps)(=|$)/
const keptWithValue = /^(-C|--(conditions|allow-fs-read|allow-fs-write|disable-warning|dns-result-order))(=|$)/

/**
 * The options of Node for the worker. It must not inherit all: `--input-type` would fail it, and `--import` would run
 * the service's own code again. The options of V8 apply to the whole process anyway.
 */
export const selectExecArgv = (given: ReadonlyArray<string>): Array<string> =>
  given.flatMap((option, index) => {
    if (keptWithValue.test(option)) return option.includes("=") ? [option] : given.slice(index, index + 2)
    return keptSwitches.test(option) ? [option] : []
  })

/** Stands in for `node:timers/promises` in the bundle. Fake timers replace its `setTimeout`, but not its scheduler. */

const { scheduler } = process.getBuiltinModule("node:timers/promises")

type Options = Parameters<typeof scheduler.wait>[1]

export const setTimeout = <Value = void>(ms: number, value?: Value, options?: Options): Promise<Value> =>
  scheduler.wait(ms, options).then(() => value as Value)

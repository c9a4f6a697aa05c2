import * as vm from "node:vm"

/**
 * Runs an incremental collection of this thread alone, with short pauses. Unlike `gc()`, `vm.measureMemory` needs no
 * flag that would reach the service. It rejects on a runtime without that call. Never use it on the service's thread.
 */
export const collectGarbage = async (): Promise<unknown> => {
  const emitWarning: unknown = Reflect.get(process, "emitWarning")
  // The call warns that it is experimental, which tells the user nothing.
  Reflect.set(process, "emitWarning", () => undefined)
  try {
    return vm.measureMemory({ execution: "eager" })
  } finally {
    Reflect.set(process, "emitWarning", emitWarning)
  }
}

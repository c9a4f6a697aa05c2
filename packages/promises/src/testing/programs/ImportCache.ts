/**
 * Finds the cache in which Node keeps ES modules. An exploration makes thousands of copies of a program, and each holds
 * its simulated cluster. Node has no call that unloads a module, but frees one that has left this cache.
 *
 * The cache is a private variable beside `module.register`. An inspector session within this thread can read that, and
 * opens no port.
 */
import { nodeRealm, redefine } from "@distkv/simulator/internal/explore"
import { Result } from "effect"
import type { Runtime } from "node:inspector"
import { types } from "node:util"

const receiver = "distkv import cache"

const inspectLoader = (): Map<string, unknown> => {
  const session = new (nodeRealm.process.getBuiltinModule("node:inspector").Session)()
  // A session of the same thread answers at once.
  const ask = (method: string, parameters: object): unknown => {
    let answer: unknown
    session.post(method, parameters, (_, result) => void (answer = result))
    return answer
  }
  const readField = ({ objectId }: Runtime.RemoteObject, name: string): Runtime.RemoteObject => {
    const fields = ask("Runtime.getProperties", { objectId, ownProperties: true }) as Runtime.GetPropertiesReturnType
    const value = [...fields.result, ...fields.internalProperties ?? []].find((field) => field.name === name)?.value
    if (value === undefined) throw new Error(`Node's loader has no ${name}`)
    return value
  }
  const received: Array<unknown> = []
  session.connect()
  const undo = redefine(nodeRealm, receiver, { value: received })
  try {
    const expression = 'process.getBuiltinModule("node:module").register'
    const { result } = ask("Runtime.evaluate", { expression }) as Runtime.EvaluateReturnType
    const { objectId } = ["[[Scopes]]", "0", "cascadedLoader"].reduce(readField, result)
    const functionDeclaration = `function() { globalThis["${receiver}"].push(this.loadCache) }`
    ask("Runtime.callFunctionOn", { objectId, functionDeclaration })
  } finally {
    undo()
    session.disconnect()
  }
  if (!types.isMap(received[0])) throw new Error("Node's loader has no loadCache")
  return received[0] as Map<string, unknown>
}

let found: Result.Result<Map<string, unknown>, unknown> | undefined

/** It fails on a Node without an inspector, or with another loader. */
export const findImportCache = (): Result.Result<Map<string, unknown>, unknown> => found ??= Result.try(inspectLoader)

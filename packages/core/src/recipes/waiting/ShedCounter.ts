/** Lets recipes add the calls that they shed to the metrics of their service. Those calls never reach the service. */

/** It is a property, so that a copy such as `{ ...kv, txn }` keeps it. */
const key = Symbol.for("@distkv/core/ShedCounter")

/** Counts one call that got `Overloaded` with the reason `load`. */
export type CountShed = () => void

export const addShedCounter = (service: object, countShed: CountShed): void => {
  Object.assign(service, { [key]: countShed })
}

/** It does nothing for a service that keeps no metrics of its own. */
export const countShedBy = (service: object): void => (Reflect.get(service, key) as CountShed | undefined)?.()

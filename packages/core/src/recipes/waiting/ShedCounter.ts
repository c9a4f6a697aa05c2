/** Lets recipes add the calls that they shed to the metrics of their service. Those calls never reach the service. */

/** It is a property, so that a copy such as `{ ...kv, txn }` keeps it. */
const key = Symbol.for("@distkv/core/ShedCounter")

/** Counts one call that got `Overloaded` with the reason `load`. */
export type CountShed = () => void

/** The counter as a member, for a service and for the calls that its recipes are built on. */
export const makeShedCounter = (countShed: CountShed): object => ({ [key]: countShed })

/** It does nothing for a service that keeps no metrics of its own. */
export const countShedBy = (service: object): void => (Reflect.get(service, key) as CountShed | undefined)?.()

/** `distkv/promises/testing`. Only this folder loads the simulator. */
export * from "@distkv/simulator/internal/contract"
export type * from "./App.ts"
export { explore, type ServiceTest } from "./explore.ts"
export { program } from "./program.ts"

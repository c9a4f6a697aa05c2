/** `distkv/promises/testing`. Only this folder loads the simulator. */
export * from "@distkv/simulator/internal/contract"
export { explore, type ServiceTest } from "./explore.ts"

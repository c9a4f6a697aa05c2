/** Starts nodes and other processes for tests, chaos runs and benchmarks. This package is never published. */
export * from "./Checkout.ts"
export * from "./Cleanup.ts"
export * from "./Extremes.ts"
export * from "./Nodes.ts"
export * from "./Ports.ts"
export * from "./Processes.ts"
export * from "./Waiting.ts"

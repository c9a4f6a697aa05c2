/** `distkv`: the service, the Layer that builds a node, and its twins in memory. */
export * from "@distkv/core"
export * from "@distkv/jobs"
export { DistKvLayer } from "@distkv/server/internal/layer"

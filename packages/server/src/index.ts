/** The server as a library: a node with its HTTP interface as one Layer. */
export { HttpServer } from "./HttpServer.ts"
export { DistKvDashboard } from "./mounted/DistKvDashboard.ts"
export { DistKvMetrics, type MetricsOptions } from "./mounted/DistKvMetrics.ts"
export type { DashboardOptions } from "./mounted/MountOptions.ts"
export type { HttpLimits } from "./options/HttpSettings.ts"
export type { Listen, NodeOptions, RedisOptions, ServerOptions, TlsFiles } from "./options/ServerConfig.ts"
export * as ServerLayer from "./ServerLayer.ts"

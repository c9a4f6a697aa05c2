/** `distkv/server`: a node with its HTTP interface. */
export {
  type DashboardOptions,
  DistKvDashboard,
  DistKvMetrics,
  type HttpLimits,
  HttpServer,
  type Listen,
  type MetricsOptions,
  type NodeOptions,
  type RedisOptions,
  ServerLayer,
  type ServerOptions,
  type TlsFiles
} from "@distkv/server"

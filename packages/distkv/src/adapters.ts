/** `distkv/adapters`: stores for Keyv, express-session, rate limiters and Socket.IO. */
export {
  type FastifyRateLimitStore,
  fastifyRateLimitStore,
  flexibleLimiter,
  type KeyvStore,
  keyvStore,
  type KeyvStoreOptions,
  type LimiterOptions,
  type RateLimitStore,
  rateLimitStore,
  sessionStore,
  type SessionStoreOptions,
  socketIoAdapter,
  type SocketIoAdapterOptions
} from "@distkv/promises/adapters"

/** `distkv/adapters`: stores for other libraries. They call only the Promise API, and import none of the libraries. */
export { type KeyvStore, keyvStore, type KeyvStoreOptions } from "./Keyv.ts"
export { type RateLimitStore, rateLimitStore } from "./limits/Express.ts"
export { type FastifyRateLimitStore, fastifyRateLimitStore } from "./limits/Fastify.ts"
export { flexibleLimiter } from "./limits/Flexible.ts"
export type { LimiterOptions } from "./limits/Options.ts"
export { sessionStore, type SessionStoreOptions } from "./Sessions.ts"
export { socketIoAdapter, type SocketIoAdapterOptions } from "./sockets/SocketIo.ts"

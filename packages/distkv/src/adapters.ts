/** `distkv/adapters`: stores for Keyv, express-session, rate limiters and Socket.IO. */
export * from "@distkv/promises/adapters"

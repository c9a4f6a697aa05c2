/** Clients choose their commands by this version. */
export const redisVersion = "7.0.15"

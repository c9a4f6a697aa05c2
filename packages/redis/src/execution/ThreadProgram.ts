/**
 * The program of the thread of the commands. A bundler would leave its file behind, so our bundles replace this module
 * by one with the program as CommonJS text (`scripts/bundling/redis.mjs`).
 */
export const findProgram = (): URL | string =>
  new URL(`RedisThreadMain${import.meta.url.endsWith(".ts") ? ".ts" : ".js"}`, import.meta.url)

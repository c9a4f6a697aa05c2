/**
 * Marks a value as cached, so that a store that runs out of space refuses it before all others. This is a copy from
 * `core/src/formats/CacheMark.ts`, because the adapters import nothing. A test holds both equal.
 */
export const withCacheMark = (json: string): string => `\t\r \r\t${json}`

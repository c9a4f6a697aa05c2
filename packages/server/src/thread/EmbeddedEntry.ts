/**
 * The program of a node's thread as CommonJS text, for a service whose bundler has left its file out. Only the bundle
 * of `distkv/promises` has it: `scripts/bundling/promises.mjs` replaces this module there.
 */
export const source: string | undefined = undefined

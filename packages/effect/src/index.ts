/** `@distkv/effect`: Layers that implement Effect's own services on the `DistKv` service. */
export type { PrefixOption } from "./internal/Keys.ts"

import type { MountOptions } from "../../src/mounted/MountOptions.ts"

/** The options of `kv.dashboard()`. Null if a node serves the page. */
export const mount: MountOptions | null = JSON.parse(
  decodeURIComponent(document.getElementById("app")?.dataset["mount"] ?? "null")
)

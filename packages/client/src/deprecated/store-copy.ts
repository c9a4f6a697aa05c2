/** `@distkv/client/store-copy`: internal, and kept for the programs that use it. No name is added. */
export {
  /** @deprecated Internal to distkv. */ askForCopy,
  /** @deprecated Internal to distkv. */ askForStream,
  /** @deprecated Internal to distkv. */ type Probing,
  /** @deprecated Internal to distkv. */ reasonOf,
  /** @deprecated Internal to distkv. */ type StoreCopy
} from "../internal.ts"

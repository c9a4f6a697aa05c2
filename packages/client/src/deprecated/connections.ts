/** `@distkv/client/connections`: internal, and kept for the programs that use it. No name is added. */
export {
  /** @deprecated Internal to distkv. */ type BareEndpoint as Endpoint,
  /** @deprecated Internal to distkv. */ certificatesIn,
  /** @deprecated Internal to distkv. */ endpointsOf,
  /** @deprecated Internal to distkv. */ pemText,
  /** @deprecated Internal to distkv. */ requestTo
} from "../internal.ts"

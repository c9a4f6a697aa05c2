/** Internal names that a release exported. They stay for the programs that use them, and no name is added. */
export {
  /** @deprecated Internal to distkv. */ entryFrom,
  /** @deprecated Internal to distkv. */ entryText,
  /** @deprecated Internal to distkv. */ maxCurrentValueBytes,
  /** @deprecated Internal to distkv. */ outcomeText
} from "../contract/Wire.ts"
export { /** @deprecated Internal to distkv. */ overHttp } from "../http/OverHttp.ts"

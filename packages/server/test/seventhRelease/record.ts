/** Has written `recorded/stored.json`, in a checkout of 0.7.0. */
import { recordShop } from "./recordShop.ts"

await recordShop("83d209d1", new URL("recorded/stored.json", import.meta.url))

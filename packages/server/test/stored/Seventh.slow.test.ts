/** Opens what 0.7.0 has stored. If this fails, mend distkv, and do not record the data again. */
import stored from "./recorded/0.7.0.json" with { type: "json" }
import { testStoredShop } from "./testStoredShop.ts"

testStoredShop(stored)

/** Opens what 0.8.0 has stored. If this fails, mend distkv, and do not record the data again. */
import { testStoredShop } from "../seventhRelease/testStoredShop.ts"
import stored from "./recorded/stored.json" with { type: "json" }

testStoredShop(stored)

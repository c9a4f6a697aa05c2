/** etcd's ids of members and clusters are numbers; ours are text. */
import { hash } from "node:crypto"

/** The same on every node, never 0, and exact in JavaScript: 52 bits of a hash below a set bit. */
export const toNumericId = (id: string): number => 2 ** 52 + Number.parseInt(hash("sha256", id).slice(0, 13), 16)

import { manifestIn, root } from "../published.mjs"

export const neededNode = /** @type {string} */ (manifestIn(root).engines?.node.replace(">=", ""))
const [major, minor] = neededNode.split(".")

/** Code that names the needed version, before an older Node fails obscurely. */
export const checkNode = `{
  const [major, minor] = process.versions.node.split(".").map(Number)
  if (major < ${major} || (major === ${major} && minor < ${minor})) {
    throw new Error("distkv needs Node ${neededNode} or newer, but this is " + process.versions.node)
  }
}`

/** Reads a command's token file and the operator's files again. A node writes the latter anew at each start. */
import { readFileAgain, type Renewed } from "@distkv/client/internal"
import { decodeFile } from "@distkv/files/text"
import { join } from "node:path"
import { operatorFiles } from "../access/OperatorFiles.ts"
import { reachesNode } from "./LocalNode.ts"

export const isToken = (text: string): boolean => /^dkv_\w{1,200}$/.test(text)

const readAgain = (file: string): string | undefined => {
  const content = readFileAgain(file)
  return content === undefined ? undefined : decodeFile(content).trim()
}

export const renewToken = (file: string): Renewed => {
  const token = readAgain(file)
  return token !== undefined && isToken(token) ? { token } : {}
}

export const renewUrl = (dataDir: string): Renewed => ({ url: readAgain(join(dataDir, operatorFiles.url)) })

/** The node may have moved, and whoever listens at its old address must not get the new token. */
export const renewBoundToken = (dataDir: string, urls: ReadonlyArray<string>): Renewed => {
  const { token } = renewToken(join(dataDir, operatorFiles.token))
  const { url } = renewUrl(dataDir)
  if (url === undefined) return {}
  const listen = readAgain(join(dataDir, operatorFiles.listen))
  return { token, tokenEndpoints: urls.filter((endpoint) => reachesNode(endpoint, { url, listen })) }
}

/** Reads files of certificates. Node's TLS ignores what it cannot read in them, which would hide the mistake. */
import { Result } from "effect"
import type { X509Certificate } from "node:crypto"
import { builtin } from "./Builtins.ts"

/** PowerShell writes redirected output as UTF-16. */
export const decodeFileText = (content: Uint8Array): string =>
  new TextDecoder(content[0] === 0xff ? "utf-16le" : content[0] === 0xfe ? "utf-16be" : "utf-8").decode(content)

/** The text of a PEM file without what editors and shells add: UTF-16, byte order marks, indentation, empty lines. */
export const pemText = (content: Uint8Array): string =>
  decodeFileText(content).replaceAll("----------", "-----\n-----").split(/[\r\n]+/)
    .map((line) => line.trim()).filter((line) => line !== "").join("\n")

type Certificates = readonly [X509Certificate, ...Array<X509Certificate>]

/** The certificates in PEM, or a single one in DER. A failure completes a sentence that begins with the file's name. */
export const certificatesIn = (content: Uint8Array): Result.Result<Certificates, string> => {
  const crypto = builtin("node:crypto")
  const text = pemText(content)
  const certificates: Array<X509Certificate> = []
  for (const block of text.match(/-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]*(?:-----END [A-Z ]+-----)?/g) ?? []) {
    const parsed = Result.try(() => new crypto.X509Certificate(block))
    if (Result.isFailure(parsed)) {
      return Result.fail(`has a damaged or incomplete certificate (number ${certificates.length + 1})`)
    }
    certificates.push(parsed.success)
  }
  const [first, ...others] = certificates
  if (first !== undefined) return Result.succeed([first, ...others])
  return Result.try({ try: (): Certificates => [new crypto.X509Certificate(content)], catch: () => otherContent(text) })
}

const otherContent = (text: string): string => {
  if (text === "") return "is empty"
  const label = /-----BEGIN ([A-Z0-9 ]{1,40})-----/.exec(text)?.[1]
  return label === undefined
    ? "contains no certificate; one in PEM begins with -----BEGIN CERTIFICATE-----"
    : `contains no certificate, but begins with BEGIN ${label}`
}

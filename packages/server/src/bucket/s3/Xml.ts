/** Reads the flat XML of S3's and STS's replies. */

const entities: Readonly<Record<string, string>> = { amp: "&", apos: "'", gt: ">", lt: "<", quot: '"' }

const unescape = (text: string): string =>
  text.replace(
    /&(?:#(\d{1,6}|x[\da-f]{1,5})|(\w+));/gi,
    (all, number: string | undefined, name: string) =>
      number === undefined ? entities[name] ?? all : String.fromCodePoint(Number(`0${number}`))
  )

/** The texts of all elements that have this name and no children. */
export const textsIn = (xml: string, name: string): Array<string> =>
  Array.from(xml.matchAll(new RegExp(`<${name}>([^<]*)</${name}>`, "g")), (match) => unescape(match[1]!))

export const textIn = (xml: string, name: string): string | undefined => textsIn(xml, name)[0]

/** The code of an error. Its other texts may repeat the request with its credentials, and are never shown. */
export const errorCodeIn = (xml: string): string | undefined => /<Code>([A-Za-z.]{1,60})<\/Code>/.exec(xml)?.[1]

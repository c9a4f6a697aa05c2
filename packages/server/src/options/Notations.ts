/** The notations of settings that only a server has. */
import type { HostPort } from "@distkv/core"
import { SettingText } from "@distkv/core/internal"

/** A refusal repeats the text. So one that may have a password is left to the node, which does not. */
export const bucketUrl: SettingText.Notation<string> = SettingText.restricted(
  { ...SettingText.text, metavar: "url" },
  "s3://bucket/prefix or file:///path",
  (text) => /^(s3|file):|@/.test(text)
)

/** The address to listen on. An application that embeds a node can have a URL in `DISTKV_HTTP`. */
export const listenHttp: SettingText.Notation<HostPort> = {
  ...SettingText.hostPort,
  parse: (text) => SettingText.hostPort.parse(text.trim().replace(/^http:\/\//i, "").replace(/\/$/, ""))
}

/** A URL or `HOST:PORT`, kept as it is written, because the scheme of the latter depends on other settings. */
export const advertisedHttp: SettingText.Notation<string> = {
  ...SettingText.httpAddress,
  parse: (text) => SettingText.httpAddress.parse(text) === undefined ? undefined : text.trim()
}

export const collectorUrl: SettingText.Notation<string> = {
  metavar: "url",
  expected: "an http or https URL without user and password, such as http://127.0.0.1:4318",
  parse: (text) => {
    const url = URL.parse(text)
    return url !== null && /^https?:$/.test(url.protocol) && url.username + url.password === "" ? url.href : undefined
  }
}

export const ratio: SettingText.Notation<number> = SettingText.restricted(
  SettingText.number,
  "a number from 0 to 1",
  (value) => value >= 0 && value <= 1
)

import { Effect, Result } from "effect"
import { execFileSync } from "node:child_process"
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { addLine, parseDotEnv, readDotEnv } from "../../src/options/DotEnv.ts"

const parse = (text: string, environment = {}) => Result.getOrThrow(parseDotEnv(text, ".env", environment))
const refusal = (text: string) => Result.getOrThrow(Result.flip(parseDotEnv(text, ".env", {}))).message

describe("the text of .env", () => {
  it.each([
    ["DISTKV_A=one", "one"],
    ["  export DISTKV_A = one two  \n", "one two"],
    ["DISTKV_A=one # it's a comment", "one"],
    ["DISTKV_A=one# a comment", "one"],
    ["DISTKV_A= #nothing", ""],
    ["DISTKV_A= \nPORT=3000", ""],
    ["SENTRY_DSN= \n \t\nDISTKV_A=one", "one"],
    ["DISTKV_A='one # two' # 'three'", "one # two"],
    ['DISTKV_A="one\\ntwo"', "one\ntwo"],
    ["DISTKV_A='C:\\new\\'\nB='x'", "C:\\new\\"],
    ["DISTKV_A=`it's`", "it's"],
    ["DISTKV_A=a=b==", "a=b=="],
    ["DISTKV_A=pa$SWORD", "pa$SWORD"],
    ["DISTKV_A='$HOME'", "$HOME"],
    ["DISTKV_A=${OLD}\nDISTKV_A=two", "two"],
    ['B=1\r\nDISTKV_A="one"\r\nC=2\r\n', "one"],
    ["# DISTKV_B=no\n#DISTKV_C\nMY_DISTKV_D=no\nDISTKV_A=one", "one"],
    ["B=1\rDISTKV_A=one\rC=2\r", "one"],
    ['DISTKV_A="one\ntwo"', "one\ntwo"],
    ['KEY="-----BEGIN\nx\n-----END"\nDISTKV_A=one', "one"],
    ["not a line\nC=${D}\nDISTKV_A=one", "one"]
  ])("reads %j", (text, value) => expect(parse(text).variables).toEqual({ DISTKV_A: value }))

  it.each([
    ["DISTKV_SECRET=${hunter2}", "DISTKV_SECRET contains ${…}"],
    ["DISTKV_SECRET='a${hunter2}'", "DISTKV_SECRET contains ${…}"],
    ["DISTKV_SECRET=$HOME/hunter2", "DISTKV_SECRET refers to a variable"],
    ['DISTKV_SECRET="$(cat hunter2)"', "DISTKV_SECRET refers to a variable"],
    ["DISTKV_BACKUP=s3://hunter2/shop-$STAGE", "DISTKV_BACKUP refers to a variable"],
    ['DISTKV_DATA_DIR="hunter2$n"', "DISTKV_DATA_DIR refers to a variable"],
    ["DISTKV_PEERS=hunter2.$(hostname -d):1", "DISTKV_PEERS refers to a variable"],
    ["DISTKV_SECRET=hunter2-$stage\nstage=one", "DISTKV_SECRET refers to a variable"],
    ['DISTKV_SECRET="encrypted:hunter2+/="', "DISTKV_SECRET looks like an encrypted value"],
    ["DISTKV_DATA_DIR=ENC[AES256_GCM,data:hunter2]", "DISTKV_DATA_DIR looks like an encrypted value"],
    ["DISTKV_REDIS_PASSWORD='op://shop/hunter2'", "DISTKV_REDIS_PASSWORD looks like a reference"],
    ["DISTKV_REDIS_PASSWORD=other-vault://hunter2", "DISTKV_REDIS_PASSWORD looks like a reference"],
    ["DISTKV_SECRET=vault:shop/hunter2", "DISTKV_SECRET looks like a reference"],
    ["DISTKV_BACKUP=s3://shop/{{ hunter2 }}", "DISTKV_BACKUP looks like a template"],
    ['DISTKV_SECRET="hunter2\nB=1', "DISTKV_SECRET has a quote"],
    ["DISTKV_SECRET='hunter2' more", "DISTKV_SECRET has a quote"],
    ['DISTKV_SECRET="hunter2\nB="x"', "DISTKV_SECRET has a quote"],
    ['DISTKV_SECRET="hunter2\\"3"', "DISTKV_SECRET has a quote"],
    ['DISTKV_PEERS="hunter2:1","b:1"', "DISTKV_PEERS has a quote"],
    ["DISTKV_SECRET=hunter2#3", "DISTKV_SECRET has a #"],
    ["DISTKV_SECRET=#hunter2", "DISTKV_SECRET has a #"],
    ["DISTKV_SECRET hunter2", "a setting of distkv must"],
    ["DISTKV_SECRET: hunter2", "a setting of distkv must"],
    ["DISTKV_SECREThunter2", "a setting of distkv must"],
    ["set DISTKV_SECRET=hunter2", "a setting of distkv must"]
  ])("refuses %j with its line, and without its value", (line, flaw) => {
    const message = refusal(`A="two\r\nlines"\r\n\r\n${line}`)
    expect(message).toContain(`line 4 of .env: ${flaw}`)
    expect(message).not.toContain("hunter2")
  })

  it.each([
    ["DISTKV_REDIS_PASSWORD", "pa$SWORD"],
    ["DISTKV_SECRET", "a{{b}}$c$(d"],
    ["DISTKV_PEERS", "vault:12000"],
    ["DISTKV_PEERS", "encrypted:12000,ssm:12000"],
    ["DISTKV_DATA_DIR", "//server/c$/data"]
  ])("takes %s=%s as it is", (name, value) => expect(parse(`${name}=${value}`).variables).toEqual({ [name]: value }))

  it("refuses a setting that the open quote of another variable hides", () => {
    expect(refusal('B="open\nDISTKV_PEERS=kv:12000\nE="x"')).toMatch(/^line 2 of .env: .* follow no open quote$/)
  })

  it("leaves out what the environment sets, even to nothing, and does not judge those lines", () => {
    const environment = { DISTKV_A: "", DISTKV_B: "b", DISTKV_C: "c", REDIS_URL: "redis://a" }
    const read = parse("DISTKV_A=1\nDISTKV_B=${B}\nDISTKV_C\nDISTKV_D=4\nREDIS_URL=redis://b", environment)
    expect([read.variables, read.serviceVariables]).toEqual([{ DISTKV_D: "4" }, {}])
  })

  it("tells of REDIS_URL as it is written", () => {
    expect(parse("REDIS_URL=redis://${HOST}")).toMatchObject({
      variables: {},
      serviceVariables: { REDIS_URL: "redis://${HOST}" }
    })
    expect(parse("REDIS_URL=").serviceVariables).toEqual({ REDIS_URL: "" })
  })

  it("adds the line to a message that names one of its variables", () => {
    const read = parse("\nDISTKV_BACKUP=a\nDISTKV_BACKUP_KEEP=b")
    expect(addLine(read, "DISTKV_BACKUP_KEEP is wrong")).toBe("line 3 of .env: DISTKV_BACKUP_KEEP is wrong")
    expect(addLine(read, "DISTKV_EXPECT is wrong")).toBe("DISTKV_EXPECT is wrong")
  })
})

describe("the file .env", () => {
  const read = (make: (path: string) => unknown) => {
    const folder = mkdtempSync(join(tmpdir(), "distkv-dotenv-"))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    make(join(folder, ".env"))
    return Effect.runPromise(readDotEnv(folder, {}))
  }

  it.each(["utf8", "utf16le"] as const)("may be %s with a byte order mark", async (encoding) => {
    const { variables } = await read((path) => writeFileSync(path, "\uFEFFDISTKV_A=ä\r\n", encoding))
    expect(variables).toEqual({ DISTKV_A: "ä" })
  })

  it("may be missing, or a folder", async () => {
    expect(await read(() => undefined)).toMatchObject({ variables: {}, warning: undefined })
    expect(await read((path) => mkdirSync(path))).toMatchObject({ variables: {}, warning: undefined })
  })

  it.skipIf(process.platform === "win32")("gets a warning if it cannot be read", async () => {
    expect((await read((path) => symlinkSync(path, path))).warning).toMatch(/cannot be read .*ELOOP/)
    expect((await read((path) => execFileSync("mkfifo", [path]))).warning).toContain("it is a pipe")
  })
})

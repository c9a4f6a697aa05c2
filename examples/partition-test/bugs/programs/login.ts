/** A correct login: passwords are hashed by scrypt, and tokens are signed by jose. */
import express from "express"
import { jwtVerify, SignJWT } from "jose"
import { randomBytes, scrypt, type ScryptOptions, timingSafeEqual } from "node:crypto"
import { promisify } from "node:util"
import { kv } from "./store.ts"

const { JWT_SECRET, SCRYPT_COST = "16384" } = process.env
if (JWT_SECRET === undefined) throw new Error("set JWT_SECRET")
const secret = new TextEncoder().encode(JWT_SECRET)
const derive = promisify<string, string, number, ScryptOptions, Buffer>(scrypt)
const hash = (password: string, salt: string): Promise<Buffer> => derive(password, salt, 32, { N: Number(SCRYPT_COST) })
const users = kv.collection<{ salt: string; key: string }>("users/")

express().use(express.json())
  .post("/users", async ({ body: { name, password } }, res) => {
    const salt = randomBytes(16).toString("hex")
    const user = { salt, key: (await hash(password, salt)).toString("hex") }
    res.json((await kv.txn({ if: [users.absent(name)], then: [users.op.set(name, user)] })).succeeded)
  })
  .post("/tokens", async ({ body: { name, password } }, res) => {
    const user = await users.get(name)
    const isRight = user !== null && timingSafeEqual(await hash(password, user.salt), Buffer.from(user.key, "hex"))
    if (!isRight) return void res.sendStatus(401)
    res.json(await new SignJWT({ sub: name }).setProtectedHeader({ alg: "HS256" }).setExpirationTime("1h").sign(secret))
  })
  .post("/me", async ({ body: { token } }, res) => res.json((await jwtVerify(token, secret)).payload.sub))
  .listen(3000, "127.0.0.1")

import { type DistKv, open } from "@distkv/promises"
import express from "express"
import { countVisit } from "./visits.cjs"

const kv: DistKv = await open({ dataDir: "./data" })
express().post("/visits", countVisit(kv)).listen(3000, "127.0.0.1")

const { open } = require("@distkv/promises")
const express = require("express")
const { countVisit } = require("./visits.cjs")

void open({ dataDir: "./data" }).then((kv) => express().post("/visits", countVisit(kv)).listen(3000, "127.0.0.1"))

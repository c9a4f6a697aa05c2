import { createClient } from "redis"

export const redis = await createClient().on("error", (error) => console.error(String(error))).connect()

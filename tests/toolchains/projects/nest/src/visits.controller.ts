import { Controller, Inject, Post } from "@nestjs/common"
import type { DistKv } from "distkv/promises"
import { KV } from "./store.module"

@Controller("api/visits")
export class VisitsController {
  constructor(@Inject(KV) private readonly kv: DistKv) {}

  @Post()
  async count(): Promise<{ visits: number }> {
    const counters = this.kv.collection<number>("counters/")
    const { value } = await counters.update("visits", (visits) => visits + 1, { initial: 0 })
    return { visits: value }
  }
}

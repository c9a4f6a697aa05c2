import { Inject, Injectable, type OnModuleDestroy } from "@nestjs/common"
import type { DistKv, Worker } from "distkv/promises"
import { makeHandlers } from "../exercise.cjs"
import { KV } from "./store.module"

@Injectable()
export class JobsService implements OnModuleDestroy {
  private readonly workers: Array<Worker>

  constructor(@Inject(KV) kv: DistKv) {
    const { report, sendMail } = makeHandlers(kv, "original")
    this.workers = [kv.queue("mails").work(sendMail), kv.cron("report", "* * * * * *", report)]
  }

  async onModuleDestroy(): Promise<void> {
    await Promise.all(this.workers.map((worker) => worker.close({ timeout: "20s" })))
  }
}

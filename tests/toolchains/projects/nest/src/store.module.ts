import { Global, Inject, Module, type OnApplicationShutdown } from "@nestjs/common"
import { type DistKv, open } from "distkv/promises"

export const KV = Symbol("distkv")

@Global()
@Module({
  providers: [{ provide: KV, useFactory: () => open({ dataDir: "./data", shared: true }) }],
  exports: [KV]
})
export class StoreModule implements OnApplicationShutdown {
  constructor(@Inject(KV) private readonly kv: DistKv) {}

  async onApplicationShutdown(): Promise<void> {
    await this.kv.close()
  }
}

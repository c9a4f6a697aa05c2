import { Controller, Module, Post } from "@nestjs/common"
import { NestFactory } from "@nestjs/core"
import * as distkv from "distkv/promises"
import { exercise } from "../exercise.cjs"
import { JobsService } from "./jobs.service"
import { StoreModule } from "./store.module"
import { VisitsController } from "./visits.controller"

@Controller("api/exercise")
class ExerciseController {
  @Post()
  run(): Promise<string> {
    return exercise(distkv, `exercises/${crypto.randomUUID()}`)
  }
}

@Module({ imports: [StoreModule], controllers: [ExerciseController, VisitsController], providers: [JobsService] })
class AppModule {}

const bootstrap = async (): Promise<void> => {
  const app = await NestFactory.create(AppModule)
  app.enableShutdownHooks()
  await app.listen(Number(process.env["PORT"]), "127.0.0.1")
}
void bootstrap()

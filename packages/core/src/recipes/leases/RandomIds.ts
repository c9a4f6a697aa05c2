/** Random ids for new leases. They are not from `Random`: processes with the same seed would draw the same ones. */
import { Effect, Option } from "effect"
import { SecureRandom } from "effect/crypto"
import { avoidWorkerIds, type LeaseId, workerLeaseIds } from "../../domain/Lease.ts"

const toNumber = (bytes: Uint8Array): number =>
  bytes.reduce((id, byte, place) => id * 256 + (place === 0 ? byte & 0x1f : byte), 0) || 1

const drawNumber: Effect.Effect<number> = Effect.flatMap(
  Effect.serviceOption(SecureRandom.SecureRandom),
  (source) =>
    Option.isSome(source)
      ? Effect.map(source.value.randomBytes(7), toNumber)
      : Effect.succeed(toNumber(SecureRandom.randomBytesUnsafe(7)))
)

export const drawLeaseId: Effect.Effect<LeaseId> = Effect.map(drawNumber, avoidWorkerIds)

export const drawWorkerLeaseId: Effect.Effect<LeaseId> = Effect.map(
  drawNumber,
  (number) => workerLeaseIds.first + number % workerLeaseIds.count as LeaseId
)

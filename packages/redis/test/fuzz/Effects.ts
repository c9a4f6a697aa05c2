/** Fuzzes the effects that a follower applies. What it accepts must survive an image. */
import { strictEqual } from "node:assert"
import { InvalidEffects } from "../../src/keyspace/Effect.ts"
import { MiB } from "../../src/protocol/Limits.ts"
import { readSlices, restore, TestEngine } from "../engine/TestEngine.ts"

/** Commands that cause each kind of effect with a code up to 21. */
export const everyEffect: string = `SET a 1; FLUSHDB; SET s a PX 500; SETRANGE s 200 b; HSET h a 1 b 2; HDEL h a;
  SADD e a b; SREM e a; ZADD z 0.5 a 2 b; ZREM z b; RPUSH l a b; LPOP l; XADD x 1-2 a b; XADD x 3 c d; XDEL x 3;
  SCRIPT LOAD return; SCRIPT FLUSH; SELECT 1; MSET a 1 b 2; DEL a; MOVE b 2; SWAPDB 2 3`

/** Those that cause the other kinds. */
export const everyFurtherEffect: string = `XADD y 1-2 a b; XGROUP CREATE y g 0; XREADGROUP GROUP g ann STREAMS y >;
  XGROUP DELCONSUMER y g ann; XCLAIM y g bob 0 1-2 FORCE; XGROUP CREATE y h 0; XGROUP DESTROY y h;
  CONFIG SET notify-keyspace-events Ex`

export const fuzz = (input: Buffer): boolean => {
  const follower = new TestEngine()
  try {
    follower.engine.apply(input)
  } catch (thrown) {
    if (thrown instanceof InvalidEffects) return false
    throw thrown
  }
  if (follower.engine.stats().usedMemory > MiB) return true
  strictEqual(restore(...readSlices(follower.engine.startImage(), 100)).describe(), follower.describe())
  return true
}

export const listSeeds = (): Array<Uint8Array> => {
  const owner = new TestEngine()
  owner.callAll(`${everyEffect}; ${everyFurtherEffect}`)
  const { messages } = owner.engine
  for (const isDiskFull of [true, false]) {
    messages.beginBatch("all", isDiskFull)
    owner.callAll("PUBLISH c one; SPUBLISH c two")
    messages.endBatch(true)
  }
  return [owner.engine.takeEffects()!, ...readSlices(owner.engine.startImage(), Infinity)]
}

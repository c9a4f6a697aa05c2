import { greetings, type Settings } from "../commands/Greeting.ts"
import { findCommand, refuseUnknown } from "../commands/Table.ts"
import type { Bytes, Request } from "../protocol/Bytes.ts"
import { encodeReply, ReplyError } from "../protocol/Reply.ts"
import { type Args, fitsArity } from "../state/Command.ts"
import { isNamed } from "./Login.ts"

/**
 * Executes a request if it is a greeting, and returns its reply. Some clients lose what a program does before their
 * greeting is answered, so that must not wait for the owner.
 */
export const answerGreeting = (settings: Settings, request: Request): Bytes | undefined => {
  const command = findCommand(request)
  try {
    // ioredis and node-redis try this while they connect, and wait for its error.
    if (isNamed(request[0], "client") && isNamed(request[1], "maint_notifications")) refuseUnknown(request)
    if (command === undefined || !(command.name in greetings) || !fitsArity(command, request)) return undefined
    const greet = greetings[command.name as keyof typeof greetings]
    const reply = greet(settings, request.slice(command.words) as unknown as Args)
    return encodeReply(reply, settings.protocol)
  } catch (error) {
    if (error instanceof ReplyError) return encodeReply(error, settings.protocol)
    throw error
  }
}

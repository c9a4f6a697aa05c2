/** For distkv's own packages. Nothing here is part of the public interface. */
export { directCalls } from "./DirectCalls.ts"

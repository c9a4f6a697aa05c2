/** The parts of the frames that a node needs. */
export { beginError, beginResult } from "./AnswerFrames.ts"
export { Assembler } from "./Assembler.ts"
export {
  type FrameRequest,
  readCall,
  type ReceivedCall,
  type RequestName,
  requestNames,
  SessionCache,
  type StreamRequest,
  writeCall
} from "./CallFrames.ts"
export { FrameLink } from "./FrameLink.ts"
export { FrameReader } from "./FrameReader.ts"
export * from "./Frames.ts"
export { Sender } from "./Sender.ts"
export { writeValue } from "./Values.ts"

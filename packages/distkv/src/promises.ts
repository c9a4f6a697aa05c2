/** `distkv/promises`: a node or a client with Promises, for programs that do not use Effect. */
export * from "@distkv/promises"

/** `distkv/promises/testing`: property tests of your own service, with simulated partitions and crashes. */
export * from "@distkv/promises/testing"

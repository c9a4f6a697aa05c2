/** `distkv/testing`: clusters in a simulated world, for tests of distkv and of services on it. */
export * from "@distkv/simulator"

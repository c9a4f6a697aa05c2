/** `distkv/effect`: Layers for Effect's cluster, workflows, queues, rate limits and caches. Needs `effect` 4.2. */
export * from "@distkv/effect"

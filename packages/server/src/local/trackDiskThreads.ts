import { trackHandle } from "@distkv/core/internal"
import { observeThreads } from "@distkv/files/internal"

/**
 * Tracks the threads that do the disk's work, from now on. While other replicas write without a pause, one of them is
 * always busy, and would keep the process alive after its stop signal.
 */
export const trackDiskThreads = (): void => observeThreads((worker) => void trackHandle(worker, "exit"))

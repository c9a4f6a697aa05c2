/*
 * A preloaded library that makes a Node process repeatable, whatever else the machine does. The main event loop polls
 * only when all other threads sleep, and the clock jumps to its next timer instead of waiting.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
#include <valgrind/valgrind.h>
#include "requests.h"

#define ASK_COUNTER(request) VALGRIND_DO_CLIENT_REQUEST_STMT(METER_REQUEST, request, 0, 0, 0, 0)

enum { NANOS_PER_POLL = 10000, NANOS_PER_MS = 1000000, NANOS_PER_SECOND = 1000000000 };
enum { MAX_THREADS = 256, MAX_MAP_BYTES = 1 << 30, SIGNAL_MASK_BYTES = 8 };

static volatile long elapsed_nanos;
static __thread bool is_main_thread;
static int polls;
/* The open files in /proc that tell the states of the other threads. */
static int state_files[MAX_THREADS], state_file_count;

__attribute__((constructor)) static void mark_main_thread(void) { is_main_thread = true; }

/* Both clocks are far ahead of the real ones, so that no wait with a deadline ends by itself. */
int clock_gettime(clockid_t id, struct timespec *time) {
  long nanos = elapsed_nanos;
  bool is_wall_clock = id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE;
  time->tv_sec = (is_wall_clock ? 4000000000 : 100000000) + nanos / NANOS_PER_SECOND;
  time->tv_nsec = nanos % NANOS_PER_SECOND;
  return 0;
}

int gettimeofday(struct timeval *time, void *zone) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  *time = (struct timeval){ exact.tv_sec, exact.tv_nsec / 1000 };
  return 0;
}

/* Shortens LMDB's maps, for which valgrind has too little address space. The process must never unmap them. */
void *mmap(void *at, size_t bytes, int rights, int flags, int fd, off_t offset) {
  if (fd >= 0 && bytes > MAX_MAP_BYTES) bytes = MAX_MAP_BYTES;
  return (void *)syscall(SYS_mmap, at, bytes, rights, flags, fd, offset);
}
void *mmap64(void *, size_t, int, int, int, off_t) __attribute__((alias("mmap")));

static void open_state_files(void) {
  while (state_file_count > 0) close(state_files[--state_file_count]);
  DIR *threads = opendir("/proc/self/task");
  for (struct dirent *entry; (entry = readdir(threads));) {
    int id = atoi(entry->d_name);
    if (id == 0 || id == getpid()) continue;
    if (state_file_count == MAX_THREADS) {
      fputs("the meter cannot follow so many threads\n", stderr);
      abort();
    }
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/stat", id);
    state_files[state_file_count++] = open(path, O_RDONLY);
  }
  closedir(threads);
}

static bool are_others_asleep(void) {
  /* The directory has a link for each thread. */
  static nlink_t known_links;
  struct stat threads;
  stat("/proc/self/task", &threads);
  if (threads.st_nlink != known_links) open_state_files();
  known_links = threads.st_nlink;
  for (int i = 0; i < state_file_count; i++) {
    char line[48] = { 0 }; /* It begins with "ID (NAME) STATE". */
    bool has_ended = pread(state_files[i], line, sizeof line - 1, 0) <= 0;
    if (has_ended) known_links = 0;
    if (has_ended || strrchr(line, ')')[2] != 'S') return false;
  }
  return true;
}

/* Waits until so many checks in a row find all asleep. A single one can miss a thread that another has just woken. */
static void await_others(int checks) {
  ASK_COUNTER(PAUSE_MAIN_THREAD);
  for (int passed = 0; passed < checks;) {
    passed = are_others_asleep() ? passed + 1 : 0;
    if (passed == 0) usleep(50);
  }
  ASK_COUNTER(RESUME_MAIN_THREAD);
}

int epoll_pwait(int fd, void *events, int max_events, int timeout_ms, void *mask) {
  if (!is_main_thread) return syscall(SYS_epoll_pwait, fd, events, max_events, timeout_ms, mask, SIGNAL_MASK_BYTES);
  await_others(timeout_ms == 0 ? 1 : 2);
  int found = syscall(SYS_epoll_pwait, fd, events, max_events, timeout_ms < 0 ? -1 : 0, mask, SIGNAL_MASK_BYTES);
  polls++;
  if (found == 0 && timeout_ms > 0) {
    /* A real process would sleep here, and others would use the cache meanwhile. */
    ASK_COUNTER(EMPTY_CACHE);
    elapsed_nanos = (elapsed_nanos / NANOS_PER_MS + timeout_ms) * NANOS_PER_MS;
  } else {
    elapsed_nanos += NANOS_PER_POLL;
  }
  return found;
}

/* JavaScript sends a request as `os.getPriority(-request)`, which needs no addon. It gets the row's polls back. */
int getpriority(int which, int who) {
  if (who >= 0) return 0;
  await_others(2);
  ASK_COUNTER(-who);
  if (-who == BEGIN_ROW) polls = 0;
  return polls;
}

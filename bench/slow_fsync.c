/*
 * A slow disk for any program on Linux, loaded with LD_PRELOAD. Each fsync and fdatasync does its work, and then
 * returns no earlier than FSYNC_US microseconds after it was called.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int slowly(long call, int descriptor) {
  struct timespec end;
  clock_gettime(CLOCK_MONOTONIC, &end);
  long long ns = end.tv_nsec + FSYNC_US * 1000LL;
  end.tv_sec += ns / 1000000000;
  end.tv_nsec = ns % 1000000000;
  int result = syscall(call, descriptor);
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {}
  return result;
}

int fsync(int descriptor) { return slowly(SYS_fsync, descriptor); }
int fdatasync(int descriptor) { return slowly(SYS_fdatasync, descriptor); }

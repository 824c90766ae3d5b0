/*
 * A slow disk for any program on Linux, loaded with LD_PRELOAD. Each fsync and fdatasync does its work, and then
 * sleeps. The file SLOW_FSYNC_FILE has the time in microseconds, as an int32 that may change at any moment.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile int *delayUs;

__attribute__((constructor)) static void mapDelay(void) {
  int file = open(getenv("SLOW_FSYNC_FILE"), O_RDONLY);
  delayUs = mmap(NULL, sizeof(int), PROT_READ, MAP_SHARED, file, 0);
  if (delayUs == MAP_FAILED) abort();
  close(file);
}

static int slowly(long call, int descriptor) {
  int result = syscall(call, descriptor);
  int us = *delayUs;
  struct timespec left = {us / 1000000, us % 1000000 * 1000};
  while (us > 0 && clock_nanosleep(CLOCK_MONOTONIC, 0, &left, &left) == EINTR) {}
  return result;
}

int fsync(int descriptor) { return slowly(SYS_fsync, descriptor); }
int fdatasync(int descriptor) { return slowly(SYS_fdatasync, descriptor); }

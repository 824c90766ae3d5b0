/*
 * Preloaded into the servers of bench:sick. Files in a server's working directory control it.
 *
 * The name zkN.test has the address 127.0.0.1, or the one in the file zkN.test. If the file `lookups` exists,
 * each lookup of such a name takes as many ms as it says, or fails at once if the number is negative.
 *
 * The file `fsyncs` has a time in ms and a shell pattern. Each fsync of a path that matches takes that long.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fnmatch.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* Leaves `value` unchanged if there is no such file. */
static void read_value(const char *path, const char *format, void *value) {
  FILE *file = fopen(path, "r");
  if (file == NULL) return;
  fscanf(file, format, value);
  fclose(file);
}

static void sleep_ms(long ms) {
  struct timespec left = {ms / 1000, ms % 1000 * 1000000};
  while (ms > 0 && nanosleep(&left, &left) != 0) {}
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  typeof(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
  if (name == NULL || fnmatch("zk*.test", name, 0) != 0) return real(name, service, hints, found);
  long ms = 0;
  read_value("lookups", "%ld", &ms);
  if (ms < 0) return EAI_AGAIN;
  sleep_ms(ms);
  char address[16] = "127.0.0.1";
  read_value(name, "%15s", address);
  return real(address, service, hints, found);
}

static void delay_fsync(int descriptor) {
  char link[32], path[4096] = "", pattern[256] = "*";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  readlink(link, path, sizeof path - 1);
  read_value("fsyncs", "%*d %255s", pattern);
  if (fnmatch(pattern, path, 0) != 0) return;
  /* In steps, so that the call ends when the file is removed. */
  for (long slept = 0;; slept += 50) {
    long ms = 0;
    read_value("fsyncs", "%ld", &ms);
    if (slept >= ms) return;
    sleep_ms(50);
  }
}

int fsync(int descriptor) {
  delay_fsync(descriptor);
  return syscall(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
  delay_fsync(descriptor);
  return syscall(SYS_fdatasync, descriptor);
}

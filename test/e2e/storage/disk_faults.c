/*
 * Faults below the runtime, for disk_faults_test.ts. Loaded with LD_PRELOAD on Linux.
 *
 * The file FAULT_FILE has two int32: the present fault, which may change at any moment, and how often it struck.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { NONE, WATCH_THREAD, FAILED_FSYNC, NO_THREAD };

static volatile struct { int fault, strikes; } *shared;

__attribute__((constructor)) static void mapFaultFile(void) {
  int file = open(getenv("FAULT_FILE"), O_RDWR);
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) abort();
  close(file);
}

static int strikes(int fault) {
  if (shared->fault != fault) return 0;
  shared->strikes++;
  return 1;
}

static int isLogThread(void) {
  char name[16];
  prctl(PR_GET_NAME, name);
  return strcmp(name, "Worker") == 0;
}

/* The server also fsyncs other files in the background, such as epochHistory. */
static int isTxnLog(int descriptor) {
  char link[32], path[4096] = "";
  snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
  return readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/version-2/log.") != NULL;
}

/* Fails once, as Linux does: the next fsync succeeds, although the data is lost. */
int fdatasync(int descriptor) {
  if (isLogThread()) strikes(WATCH_THREAD);
  if (!isTxnLog(descriptor) || !strikes(FAILED_FSYNC)) return syscall(SYS_fdatasync, descriptor);
  shared->fault = NONE;
  errno = EIO;
  return -1;
}

/* Spares the threads of the JavaScript engine, whose stacks have other sizes: it aborts without them. */
int pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*run)(void *), void *argument) {
  size_t stackBytes = 0;
  if (attributes != NULL) pthread_attr_getstacksize(attributes, &stackBytes);
  if (stackBytes == 4 << 20 && strikes(NO_THREAD)) return EAGAIN;
  __typeof__(pthread_create) *create = dlsym(RTLD_NEXT, "pthread_create");
  return create(thread, attributes, run, argument);
}

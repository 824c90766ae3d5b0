/*
 * Drives a server with Apache's C client, in ways that make several messages arrive at once.
 *
 * Argument: host:port. With CLIENT_CA and CLIENT_IDENTITY in the environment it connects by TLS. Prints
 * "ok NAME" for each check, then "done". It ends at the first failure, with "FAIL NAME: why".
 */
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zookeeper.h>

/* So long that no ping frees a reply that is stuck in the client. */
#define SESSION_TIMEOUT_MS 3600000
/* Only a check that has stalled reaches this limit. */
#define CHECK_MAX_SECONDS 120

static zhandle_t *zk;
static const char *running;
/* Posted for each event and each asynchronous reply. */
static sem_t arrived;
static char value[500000];

static void expect(int holds, const char *problem) {
    if (holds) return;
    printf("FAIL %s: %s\n", running, problem);
    _exit(1);
}

static void must(int code) { expect(code == ZOK, zerror(code)); }

static void on_alarm(int number) { expect(0, "stalled"); }

static void await(int count) {
    while (count-- > 0) sem_wait(&arrived);
}

static void on_event(zhandle_t *handle, int type, int state, const char *path, void *context) {
    expect(state == ZOO_CONNECTED_STATE, "disconnected");
    sem_post(&arrived);
}

static void on_set(int code, const struct Stat *stat, const void *context) { must(code); }

static void on_data(int code, const char *data, int length, const struct Stat *stat, const void *size) {
    must(code);
    expect(length == *(const int *) size && memcmp(data, value, length) == 0, "wrong data");
    sem_post(&arrived);
}

static void open_session(const char *address) {
    const char *ca = getenv("CLIENT_CA"), *identity = getenv("CLIENT_IDENTITY");
    if (ca == NULL) {
        zk = zookeeper_init(address, on_event, SESSION_TIMEOUT_MS, NULL, NULL, 0);
    } else {
        char files[8192];
        snprintf(files, sizeof files, "%s,%s,%s", ca, identity, identity);
        zk = zookeeper_init_ssl(address, files, on_event, SESSION_TIMEOUT_MS, NULL, NULL, 0);
    }
    expect(zk != NULL, "no handle");
    await(1);
    expect(zoo_recv_timeout(zk) == SESSION_TIMEOUT_MS, "the server has shortened the timeout");
}

static void create(const char *path, int size) {
    must(zoo_create(zk, path, value, size, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0));
}

static void set_watched(const char *path) {
    create(path, 1);
    must(zoo_exists(zk, path, 1, NULL));
    must(zoo_set(zk, path, value, 2, 0));
    await(1);
}

static void fire_two_watches(const char *path) {
    expect(zoo_exists(zk, path, 1, NULL) == ZNONODE, "the znode exists");
    must(zoo_get_children(zk, "/", 1, NULL));
    create(path, 1);
    await(2);
}

static void read_in_flight(const char *path) {
    static const int sizes[] = {10, 20000, sizeof value};
    create(path, 0);
    for (int i = 0; i < 100; i++) {
        const int *size = &sizes[i % 3];
        must(zoo_aset(zk, path, value, *size, -1, on_set, NULL));
        for (int read = 0; read < 5; read++) must(zoo_aget(zk, path, 0, on_data, size));
    }
    await(500);
}

static void check(const char *name, void (*run)(const char *), const char *argument) {
    running = name;
    alarm(CHECK_MAX_SECONDS);
    run(argument);
    printf("ok %s\n", name);
}

int main(int count, char **arguments) {
    setbuf(stdout, NULL);
    signal(SIGALRM, on_alarm);
    sem_init(&arrived, 0, 0);
    for (size_t i = 0; i < sizeof value; i++) value[i] = i % 251;
    zoo_set_debug_level(ZOO_LOG_LEVEL_WARN);
    check("a session opens", open_session, arguments[1]);
    check("a set of a watched znode gets its event and its reply", set_watched, "/c-watched");
    check("two events arrive at once", fire_two_watches, "/c-created");
    check("small and large reads in flight are all answered", read_in_flight, "/c-read");
    must(zookeeper_close(zk));
    puts("done");
}

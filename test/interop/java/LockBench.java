import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;

/**
 * Measures Curator's locks for `npm run bench:locks`. For each line `MEASURE MILLISECONDS` on standard input
 * it prints a line `COUNT MILLISECONDS CPU_MICROSECONDS`. Measures: cycles, threads, clients, successions.
 *
 * Argument: address of the server.
 */
public class LockBench {
  static final int waiters = 50;
  static final List<CuratorFramework> clients = new ArrayList<>();

  public static void main(String[] args) throws Exception {
    CuratorFramework client = connect(args[0]);
    System.out.println("ready");
    for (String line; (line = input.readLine()) != null;) {
      String[] words = line.split(" ");
      long limit = Long.parseLong(words[1]) * 1_000_000;
      long cpu = cpuNanos();
      long start = System.nanoTime();
      int count = switch (words[0]) {
        case "cycles" -> cycles(client, start + limit);
        case "threads" -> handovers(List.of(client), "/bench/threads", start + limit);
        case "clients" -> handovers(clients(args[0]), "/bench/clients", start + limit);
        case "successions" -> successions(args[0], start + limit);
        default -> throw new IllegalArgumentException(words[0]);
      };
      double ms = (System.nanoTime() - start) / 1e6;
      System.out.println(count + " " + ms + " " + (cpuNanos() - cpu) / 1000);
    }
    client.close();
    System.exit(0);
  }

  static final java.io.BufferedReader input =
    new java.io.BufferedReader(new java.io.InputStreamReader(System.in));

  static CuratorFramework connect(String address) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.newClient(address, new RetryOneTime(100));
    client.start();
    client.blockUntilConnected();
    return client;
  }

  static long cpuNanos() {
    return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
  }

  static int cycles(CuratorFramework client, long end) throws Exception {
    InterProcessMutex mutex = new InterProcessMutex(client, "/bench/free");
    int count = 0;
    for (; System.nanoTime() < end; count++) {
      mutex.acquire();
      mutex.release();
    }
    return count;
  }

  /** One for each waiter. They stay connected for later rounds. */
  static List<CuratorFramework> clients(String address) throws Exception {
    while (clients.size() < waiters) clients.add(connect(address));
    return clients;
  }

  static int handovers(List<CuratorFramework> clients, String path, long end) throws Exception {
    AtomicInteger count = new AtomicInteger();
    Thread[] threads = new Thread[waiters];
    for (int i = 0; i < waiters; i++) {
      CuratorFramework client = clients.get(i % clients.size());
      threads[i] = new Thread(() -> {
        try {
          InterProcessMutex mutex = new InterProcessMutex(client, path);
          while (System.nanoTime() < end) {
            mutex.acquire();
            count.incrementAndGet();
            mutex.release();
          }
        } catch (Exception error) {
          throw new IllegalStateException(error);
        }
      });
      threads[i].start();
    }
    for (Thread thread : threads) thread.join();
    return count.get();
  }

  /**
   * The leader closes its session, and the next in line takes over: each time with a new session in the line.
   */
  static int successions(String address, long end) throws Exception {
    CuratorFramework leader = connect(address);
    LeaderLatch latch = new LeaderLatch(leader, "/bench/leader");
    latch.start();
    latch.await();
    int count = 0;
    for (; System.nanoTime() < end; count++) {
      CuratorFramework next = connect(address);
      LeaderLatch nextLatch = new LeaderLatch(next, "/bench/leader");
      nextLatch.start();
      while (nextLatch.getParticipants().size() < 2) Thread.sleep(1);
      leader.getZookeeperClient().getZooKeeper().close();
      nextLatch.await();
      try {
        leader.close();
      } catch (Exception ignored) {
        // Its session is over already.
      }
      leader = next;
      latch = nextLatch;
    }
    latch.close();
    leader.close();
    return count;
  }
}

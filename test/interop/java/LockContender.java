import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;

/**
 * Takes a lock of Curator's again and again until standard input ends. While it has the lock it creates the
 * znode /in for a moment, which fails if somebody else has the lock too. Prints "enough" when it has
 * had the lock 50 times, and "N overlaps" at the end.
 *
 * Arguments: kind (mutex, write, semaphore), path, address of the server.
 */
public class LockContender {
  public static void main(String[] args) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.newClient(args[2], new RetryOneTime(100));
    client.start();
    client.blockUntilConnected();
    InterProcessLock lock = switch (args[0]) {
      case "mutex" -> new InterProcessMutex(client, args[1]);
      case "write" -> new InterProcessReadWriteLock(client, args[1]).writeLock();
      case "semaphore" -> new InterProcessSemaphoreMutex(client, args[1]);
      default -> throw new IllegalArgumentException(args[0]);
    };
    int holds = 0;
    int overlaps = 0;
    while (System.in.available() == 0) {
      if (!lock.acquire(30, TimeUnit.SECONDS)) throw new IllegalStateException("no lock within 30 s");
      try {
        client.create().withMode(CreateMode.EPHEMERAL).forPath("/in");
        Thread.sleep(2);
        client.delete().forPath("/in");
        if (++holds == 50) System.out.println("enough");
      } catch (KeeperException.NodeExistsException error) {
        overlaps++;
      } finally {
        lock.release();
      }
    }
    System.out.println(overlaps + " overlaps");
    client.close();
    System.exit(0);
  }
}

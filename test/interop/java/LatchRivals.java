import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.RetryNTimes;

/**
 * Two clients want one LeaderLatch. Prints "holds" when the first leads. When the second leads, it prints how
 * many do. Arguments: host:port of the first, host:port of the second, path of the latch.
 */
public final class LatchRivals {
    public static void main(String[] args) throws Exception {
        LeaderLatch first = latch(args[0], 4_000, args[2]);
        first.await();
        LeaderLatch second = latch(args[1], 30_000, args[2]);
        System.out.println("holds");
        second.await();
        System.out.println(first.hasLeadership() ? "two holders" : "one holder");
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private static LeaderLatch latch(String address, int timeoutMs, String path) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(address, timeoutMs, timeoutMs, new RetryNTimes(100, 200));
        client.start();
        client.blockUntilConnected();
        LeaderLatch latch = new LeaderLatch(client, path);
        latch.start();
        return latch;
    }
}

import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.KeeperException;

/**
 * Two clients want one LeaderLatch. Prints "holds" when the first leads. When the second leads, the first asks
 * its server: "two holders" means that the server still shows its znode, "one holder" that it does not and that
 * the first has stopped leading. Arguments: host:port of the first, host:port of the second, path of the latch.
 */
public final class LatchRivals {
    public static void main(String[] args) throws Exception {
        CuratorFramework firstClient = connect(args[0], 4_000);
        LeaderLatch first = new LeaderLatch(firstClient, args[2]);
        first.start();
        first.await();
        String firstPath = first.getLastPathIsLeader();
        LeaderLatch second = new LeaderLatch(connect(args[1], 30_000), args[2]);
        second.start();
        System.out.println("holds");
        second.await();
        if (isShown(firstClient, firstPath)) {
            System.out.println("two holders");
        } else {
            Checks.eventually("the first stops leading", () -> !first.hasLeadership());
            System.out.println("one holder");
        }
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }

    private static CuratorFramework connect(String address, int timeoutMs) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(address, timeoutMs, timeoutMs, new RetryNTimes(100, 200));
        client.start();
        client.blockUntilConnected();
        return client;
    }

    /** Asks once, without Curator's retries. */
    private static boolean isShown(CuratorFramework client, String path) throws Exception {
        try {
            return client.getZookeeperClient().getZooKeeper().exists(path, false) != null;
        } catch (KeeperException.ConnectionLossException | KeeperException.SessionExpiredException noReply) {
            return false;
        }
    }
}

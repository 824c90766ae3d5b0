import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.retry.RetryNTimes;

/**
 * Leads by Curator's LeaderLatch and writes, until standard input has a line. Prints "holds", then each event
 * of its connection and of its latch, then "done". It retries nothing. Arguments: host:port, path of the
 * latch.
 */
public final class LatchHolder {
    public static void main(String[] args) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], 30_000, 30_000, new RetryNTimes(0, 0));
        client.start();
        client.blockUntilConnected();
        LeaderLatch latch = new LeaderLatch(client, args[1]);
        latch.start();
        latch.await();
        System.out.println("holds");
        client.getConnectionStateListenable().addListener((ignored, state) -> System.out.println(state));
        latch.addListener(new LeaderLatchListener() {
            public void isLeader() {}

            public void notLeader() {
                System.out.println("notLeader");
            }
        });
        for (int count = 1; System.in.available() == 0; count++) {
            int version = client.setData().forPath(args[1], new byte[0]).getVersion();
            if (version != count) System.out.println("write " + count + " made version " + version);
            Thread.sleep(2);
        }
        System.out.println(latch.hasLeadership() ? "done" : "lost");
        System.out.flush();
        Runtime.getRuntime().halt(0);
    }
}

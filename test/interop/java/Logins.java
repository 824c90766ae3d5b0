import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryNTimes;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.ZooKeeperMain;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.ClientInfo;
import org.apache.zookeeper.util.ServiceUtils;

/**
 * Connects in several ways. Arguments: client, shell or curator, an address and a properties file of Apache's
 * client, and so on. Prints "WHO FILE ID…", the ids that the server knows, or "WHO FILE failed: why".
 */
public final class Logins {
    private static final ByteArrayOutputStream printedByShell = new ByteArrayOutputStream();

    public static void main(String[] args) throws Exception {
        PrintStream out = System.out;
        System.setOut(new PrintStream(printedByShell, true));
        ExecutorService threads = Executors.newFixedThreadPool(4);
        for (int i = 0; i < args.length; i += 3) {
            String who = args[i];
            String address = args[i + 1];
            File file = new File(args[i + 2]);
            threads.execute(() -> {
                String ids;
                try {
                    ids = who.equals("client") ? byClient(address, file)
                        : who.equals("shell") ? byShell(address, file) : Curator.ids(address, file);
                } catch (Throwable problem) {
                    ids = "failed: " + String.valueOf(problem).replaceAll("\\s+", " ");
                }
                out.println(who + " " + file.getName() + " " + ids);
            });
        }
        threads.shutdown();
        threads.awaitTermination(100, TimeUnit.SECONDS);
        Runtime.getRuntime().halt(0);
    }

    private static String idsOf(ZooKeeper client) throws Exception {
        List<ClientInfo> ids = client.whoAmI();
        if (ids == null) return "failed: " + client.getState();
        return ids.stream().map(id -> id.getAuthScheme() + ":" + id.getUser()).collect(Collectors.joining(" "));
    }

    private static String byClient(String address, File configuration) throws Exception {
        CountDownLatch ready = new CountDownLatch(1);
        KeeperState[] state = { KeeperState.Disconnected };
        ZKClientConfig config = new ZKClientConfig(configuration);
        try (ZooKeeper client = new ZooKeeper(address, 40_000, event -> {
            state[0] = event.getState();
            if (state[0] != KeeperState.Disconnected) ready.countDown();
        }, config)) {
            if (!ready.await(60, TimeUnit.SECONDS)) return "failed: no session";
            // The session comes before the login, and the request waits for it.
            return idsOf(client);
        }
    }

    /** It prints to System.out, so one at a time. */
    private static synchronized String byShell(String address, File configuration) throws Exception {
        printedByShell.reset();
        ServiceUtils.setSystemExitProcedure(code -> {});
        ZooKeeperMain.main(new String[] {"-client-configuration", configuration.getPath(), "-server", address, "whoami"});
        String ids = printedByShell.toString().lines().filter(line -> line.matches("[a-z0-9]+: .*"))
            .map(line -> line.replaceFirst(": ", ":")).collect(Collectors.joining(" "));
        return ids.isEmpty() ? "failed: " + printedByShell.toString().replaceAll("\\s+", " ") : ids;
    }

    /** In a class of its own, which is not loaded where there is no Curator. */
    private static final class Curator {
        static String ids(String address, File configuration) throws Exception {
            try (CuratorFramework client = CuratorFrameworkFactory.builder()
                .connectString(address)
                .zkClientConfig(new ZKClientConfig(configuration))
                .retryPolicy(new RetryNTimes(2, 100))
                .build()) {
                client.start();
                if (!client.blockUntilConnected(60, TimeUnit.SECONDS)) return "failed: no session";
                return idsOf(client.getZookeeperClient().getZooKeeper());
            }
        }
    }
}

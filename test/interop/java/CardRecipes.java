import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.details.JsonInstanceSerializer;

/** Holds and waits for Curator's recipes until standard input ends, for console_test.ts. */
public class CardRecipes {
    static CuratorFramework client;

    static void waitBehind(Callable<?> acquire, String path) throws Exception {
        Executors.newSingleThreadExecutor().submit(acquire);
        while (client.getChildren().forPath(path).size() < 2) Thread.sleep(10);
    }

    public static void main(String[] args) throws Exception {
        client = CuratorFrameworkFactory.builder().connectString(args[0]).retryPolicy(new RetryOneTime(100))
            .defaultData("java".getBytes()).build();
        client.start();
        new InterProcessMutex(client, "/lock").acquire();
        waitBehind(() -> { new InterProcessMutex(client, "/lock").acquire(); return null; }, "/lock");
        new InterProcessSemaphoreV2(client, "/pool", 1).acquire();
        waitBehind(() -> new InterProcessSemaphoreV2(client, "/pool", 1).acquire(), "/pool/leases");
        LeaderLatch first = new LeaderLatch(client, "/latch", "first");
        first.start();
        first.await();
        waitBehind(() -> { new LeaderLatch(client, "/latch", "second").start(); return null; }, "/latch");
        ServiceInstance<String> instance =
            ServiceInstance.<String>builder().name("api").address("fd00::7").port(80).enabled(false).build();
        ServiceDiscoveryBuilder.builder(String.class).client(client).basePath("/services")
            .serializer(new JsonInstanceSerializer<>(String.class, false)).thisInstance(instance).build().start();
        System.out.println("ready");
        System.in.read();
        System.exit(0);
    }
}

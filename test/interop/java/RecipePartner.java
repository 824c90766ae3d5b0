import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicInteger;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.nodes.GroupMember;
import org.apache.curator.retry.RetryOneTime;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/**
 * Curator's side of recipes that Zoon's client uses on the same paths; see recipes_together_test.ts.
 *
 * Argument: address of the server. Prints what it got, one line a recipe.
 */
public class RecipePartner {
  public static void main(String[] args) throws Exception {
    RetryOneTime retry = new RetryOneTime(100);
    CuratorFramework client = CuratorFrameworkFactory.newClient(args[0], retry);
    client.start();
    client.blockUntilConnected();

    System.out.println("int32 " + new DistributedAtomicInteger(client, "/curator/int32", retry).add(5).postValue());
    System.out.println("int64 " + new DistributedAtomicLong(client, "/curator/int64", retry).add(5L).postValue());

    GroupMember member = new GroupMember(client, "/curator/group", "java", "from Curator".getBytes());
    member.start();
    while (member.getCurrentMembers().size() < 2) Thread.sleep(10);
    System.out.println("group " + new String(member.getCurrentMembers().get("zoon")));

    ServiceDiscovery<String> discovery = ServiceDiscoveryBuilder.builder(String.class).client(client)
        .basePath("/curator/services").build();
    discovery.start();
    for (ServiceInstance<String> found : discovery.queryForInstances("api")) {
      System.out.println("service " + found.getId() + " " + found.getPort() + " " + found.getPayload());
    }
    System.out.println("kinds " + discovery.queryForInstances("kinds").stream()
        .map(found -> found.getId() + "=" + found.getServiceType()).sorted().collect(Collectors.toList()));
    discovery.registerService(ServiceInstance.<String>builder().name("api").id("java").address("10.0.0.8").port(81)
        .payload("from Curator").build());

    DistributedDoubleBarrier barrier = new DistributedDoubleBarrier(client, "/curator/double", 2);
    barrier.enter();
    System.out.println("entered");
    barrier.leave();
    System.out.println("left");

    LeaderLatch latch = new LeaderLatch(client, "/curator/leader", "java");
    latch.start();
    System.out.println("leads early " + latch.await(300, TimeUnit.MILLISECONDS) + " " + latch.getLeader().getId());
    System.out.println("latch");
    latch.await();
    System.out.println("leads");
    System.in.read();
    latch.close();
    client.close();
    System.exit(0);
  }
}

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.management.JMX;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * `Storage load DIRECTORY | snapshot TAG TTL KEYSPACE... | health` calls the node beside it by JMX. Unlike nodetool, it
 * needs none of Cassandra's jars. sstableloader cannot be used, because it expects all nodes at the same port.
 */
public class Storage {
  public interface Service {
    void bulkLoad(String directory) throws Exception;

    void takeSnapshot(String tag, Map<String, String> options, String... keyspaces) throws Exception;

    List<String> getUnreachableNodesWithPort();
  }

  public static void main(String[] args) throws Exception {
    var node = System.getenv("HOST") + ":" + System.getenv("PORT_JMX");
    var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://" + node + "/jmxrmi");
    var login = Files.readString(Path.of("jmx")).strip().split(" ");
    try (var connector = JMXConnectorFactory.connect(url, Map.of(JMXConnector.CREDENTIALS, login))) {
      var name = new ObjectName("org.apache.cassandra.db:type=StorageService");
      var service = JMX.newMBeanProxy(connector.getMBeanServerConnection(), name, Service.class);
      switch (args[0]) {
        case "load" -> service.bulkLoad(args[1]);
        case "snapshot" -> service.takeSnapshot(args[1], Map.of("ttl", args[2]), Arrays.copyOfRange(args, 3, args.length));
        default -> {
          var down = service.getUnreachableNodesWithPort();
          if (!down.isEmpty()) fail("nodes down: " + String.join(", ", down));
        }
      }
    } catch (Exception failure) {
      // A trace would have hundreds of lines about JMX. A new node has no JMX until it is its turn to join.
      boolean hasJoined = Files.exists(Path.of(System.getenv("VOLUME_DATA"), "joined"));
      if (args[0].equals("health") && hasJoined) fail("JMX request to " + node + " failed");
      if (!args[0].equals("health")) fail("the node has failed, and its log says why: " + failure.getMessage());
    }
  }

  static void fail(String message) {
    System.err.println(message);
    System.exit(1);
  }
}

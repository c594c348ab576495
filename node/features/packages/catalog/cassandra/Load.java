import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Asks the node beside it to send the rows in a directory to the nodes that own them now. Cassandra's sstableloader cannot
 * do that here, because it expects all nodes at the same port.
 */
public class Load {
  public static void main(String[] directory) throws Exception {
    var node = System.getenv("HOST") + ":" + System.getenv("PORT_JMX");
    var url = new JMXServiceURL("service:jmx:rmi:///jndi/rmi://" + node + "/jmxrmi");
    var login = Files.readString(Path.of("jmx")).strip().split(" ");
    try (var connector = JMXConnectorFactory.connect(url, Map.of(JMXConnector.CREDENTIALS, login))) {
      var storage = new ObjectName("org.apache.cassandra.db:type=StorageService");
      connector.getMBeanServerConnection().invoke(storage, "bulkLoad", directory, new String[] {"java.lang.String"});
    } catch (Exception failure) {
      // The trace has hundreds of lines about JMX and none about the cause.
      System.err.println("the node has failed, and its log says why: " + failure.getMessage());
      System.exit(1);
    }
  }
}

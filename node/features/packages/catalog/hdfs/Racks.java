import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.hadoop.net.DNSToSwitchMapping;

/**
 * Tells a NameNode the racks of DataNodes. Only a DataNode knows the labels of its node, so each is asked once. That
 * happens in the background, because the NameNode holds its lock during a lookup.
 */
public class Racks implements DNSToSwitchMapping {
  private Map<String, String> byAddress = Map.of();
  private volatile Map<String, String> byHost = Map.of();

  public Racks() {
    Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory())
        .scheduleWithFixedDelay(this::refresh, 0, 1, TimeUnit.SECONDS);
  }

  private void refresh() {
    Map<String, String> addresses = new HashMap<>();
    Map<String, String> hosts = new HashMap<>();
    for (String address : dataNodes()) {
      // The answer is HOST/RACK.
      String answer = byAddress.get(address);
      if (answer == null) answer = Status.field(Status.get(address, "/conf?name=starling.rack", 3000), "value");
      int slash = answer.indexOf('/');
      if (slash < 0) continue;
      addresses.put(address, answer);
      hosts.put(answer.substring(0, slash), answer.substring(slash));
    }
    byAddress = addresses;
    byHost = hosts;
  }

  private static List<String> dataNodes() {
    try {
      var listed = List.of(Files.readString(Path.of("data-nodes")).strip().split(","));
      return listed.stream().filter(each -> each.matches("[\\w.:\\[\\]-]+:\\d+")).toList();
    } catch (IOException error) {
      return List.of();
    }
  }

  /** With null, the NameNode refuses a DataNode, which then tries again. */
  public List<String> resolve(List<String> hosts) {
    var racks = new ArrayList<String>();
    for (String host : hosts) racks.add(byHost.get(host));
    return racks.contains(null) ? null : racks;
  }

  public void reloadCachedMappings() {}

  public void reloadCachedMappings(List<String> hosts) {}
}

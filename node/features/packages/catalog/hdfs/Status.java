import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.regex.Pattern;

/** `Status health | peers | blocks ADDRESS...` asks the web servers of NameNodes. It prints their problems, and then fails. */
public class Status {
  record Metric(String name, String label) {}

  static final Metric MISSING = new Metric("MissingBlocks", "missing blocks");
  static final Metric UNDER_REPLICATED = new Metric("LowRedundancyBlocks", "under-replicated blocks");
  static final Metric REPLICATING = new Metric("PendingReconstructionBlocks", "blocks being replicated");
  static final Metric STALE = new Metric("NumStaleDataNodes", "stale DataNodes");
  static final Metric DEAD = new Metric("NumDeadDataNodes", "dead DataNodes");

  public static void main(String[] args) throws InterruptedException {
    var addresses = Arrays.copyOfRange(args, 1, args.length);
    String problems = switch (args[0]) {
      case "health" -> health(addresses);
      case "blocks" -> blocks(addresses);
      default -> peers(addresses);
    };
    System.out.println(problems.isEmpty() ? "ok" : problems);
    System.exit(problems.isEmpty() ? 0 : 1);
  }

  static String health(String[] addresses) {
    String beans = activeBeans(addresses);
    if (beans.isEmpty()) return "no NameNode is active";
    var problems = counted(beans, MISSING, UNDER_REPLICATED);
    // HDFS lists a replaced DataNode as dead until the NameNode restarts. So that alone is no problem.
    if (!problems.isEmpty()) problems.addAll(counted(beans, DEAD));
    String nameNodes = peers(addresses);
    if (!nameNodes.isEmpty()) problems.add(nameNodes);
    return String.join(", ", problems);
  }

  /** Whether a DataNode may stop. One that has just stopped becomes stale only after 5 s. */
  static String blocks(String[] addresses) throws InterruptedException {
    Thread.sleep(7000);
    String beans = activeBeans(addresses);
    if (!isOperational(beans)) return "no NameNode is active and out of safe mode";
    return String.join(", ", counted(beans, STALE, UNDER_REPLICATED, REPLICATING));
  }

  static String activeBeans(String[] addresses) {
    for (String address : addresses) {
      String beans = beansOf(address);
      if (field(beans, "tag.HAState").equals("active")) return beans;
    }
    return "";
  }

  static ArrayList<String> counted(String beans, Metric... metrics) {
    var problems = new ArrayList<String>();
    for (var metric : metrics) {
      String value = field(beans, metric.name());
      if (!value.equals("0")) problems.add(metric.label() + ": " + value);
    }
    return problems;
  }

  /** A NameNode that is still in safe mode could not take writes after a failover. */
  static String peers(String[] addresses) {
    for (String address : addresses)
      if (!isOperational(beansOf(address))) return "the NameNode at " + address + " is down or in safe mode";
    return "";
  }

  static boolean isOperational(String beans) {
    return field(beans, "FSState").equals("Operational");
  }

  static String beansOf(String address) {
    return get(address, "/jmx?qry=Hadoop:service=NameNode,name=FSNamesystem*", 10_000);
  }

  static String field(String json, String name) {
    var found = Pattern.compile(Pattern.quote('"' + name + '"') + " *: *\"?([^\",\\s}]+)").matcher(json);
    return found.find() ? found.group(1) : "";
  }

  /** Returns an empty string if the server does not answer. */
  static String get(String address, String path, int timeoutMs) {
    try {
      var connection = URI.create("http://" + address + path).toURL().openConnection();
      connection.setRequestProperty("Accept", "application/json");
      connection.setConnectTimeout(timeoutMs);
      connection.setReadTimeout(timeoutMs);
      try (var body = connection.getInputStream()) {
        return new String(body.readNBytes(1 << 20));
      }
    } catch (IOException error) {
      return "";
    }
  }
}

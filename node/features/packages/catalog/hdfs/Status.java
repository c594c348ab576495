import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.regex.Pattern;

/** `Status health | peers ADDRESS...` asks the web servers of NameNodes. It prints their problems, and then fails. */
public class Status {
  public static void main(String[] args) {
    var addresses = Arrays.copyOfRange(args, 1, args.length);
    String problems = args[0].equals("health") ? health(addresses) : peers(addresses);
    System.out.println(problems.isEmpty() ? "ok" : problems);
    System.exit(problems.isEmpty() ? 0 : 1);
  }

  static String health(String[] addresses) {
    for (String address : addresses) {
      String beans = beansOf(address);
      if (!field(beans, "tag.HAState").equals("active")) continue;
      var problems = new ArrayList<String>();
      String[][] counts = {{"MissingBlocks", "missing blocks"}, {"LowRedundancyBlocks", "under-replicated blocks"}};
      for (var count : counts)
        if (!field(beans, count[0]).equals("0")) problems.add(count[1] + ": " + field(beans, count[0]));
      // HDFS lists a replaced DataNode as dead until the NameNode restarts. So that alone is no problem.
      String dead = field(beans, "NumDeadDataNodes");
      if (!problems.isEmpty() && !dead.equals("0")) problems.add("dead DataNodes: " + dead);
      String nameNodes = peers(addresses);
      if (!nameNodes.isEmpty()) problems.add(nameNodes);
      return String.join(", ", problems);
    }
    return "no NameNode is active";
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

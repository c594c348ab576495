import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.concurrent.Executors;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;

/** `Writer HDFS_SITE` writes one file after the other with Hadoop's own client, until its input ends. See ../client.ts. */
public class Writer {
  public static void main(String[] args) throws Exception {
    var config = new Configuration();
    config.addResource(new Path(args[0]));
    config.setInt("ipc.client.rpc-timeout.ms", 1000 * Integer.parseInt(System.getenv("TIMEOUT")));
    // Each open file and each pending copy reserves a whole block. The volumes have room for only 16 of the default size.
    config.set("dfs.blocksize", "1m");
    var files = FileSystem.get(URI.create("hdfs://hdfs"), config, "starling-task");
    var ended = Executors.newSingleThreadExecutor().submit(() -> System.in.read());
    var confirmed = new ArrayList<Integer>();
    for (int number = 0; !ended.isDone(); number++) {
      if (write(files, number)) confirmed.add(number);
      Thread.sleep(1000);
    }
    int lost = 0;
    for (int number : confirmed)
      try (var file = files.open(new Path("/trial/" + number))) {
        if (file.readInt() != number) lost++;
      } catch (IOException error) {
        lost++;
      }
    System.out.printf("{\"confirmed\": %d, \"lost\": %d, \"doubled\": 0}%n", confirmed.size(), lost);
    System.exit(0);
  }

  static boolean write(FileSystem files, int number) {
    try (var file = files.create(new Path("/trial/" + number))) {
      file.writeInt(number);
    } catch (IOException error) {
      System.out.println("failed");
      System.err.println(number + ": " + error.toString().lines().findFirst().get());
      return false;
    }
    System.out.println(number);
    return true;
  }
}

import org.apache.flink.api.common.serialization.SimpleStringEncoder;
import org.apache.flink.connector.file.sink.FileSink;
import org.apache.flink.core.fs.Path;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.filesystem.bucketassigners.BasePathBucketAssigner;
import org.apache.flink.streaming.api.functions.sink.filesystem.rollingpolicies.OnCheckpointRollingPolicy;

/** A job of Flink that writes 1, 2, 3 and so on into a directory, each exactly once, until it is stopped. */
public class Numbers {
  public static void main(String[] words) throws Exception {
    var flink = StreamExecutionEnvironment.getExecutionEnvironment();
    var files =
        FileSink.forRowFormat(new Path(words[0]), new SimpleStringEncoder<Long>())
            .withBucketAssigner(new BasePathBucketAssigner<>())
            .withRollingPolicy(OnCheckpointRollingPolicy.build())
            .build();
    flink.fromSequence(1, Integer.MAX_VALUE).map(Numbers::slowly).sinkTo(files);
    flink.execute("numbers");
  }

  private static Long slowly(Long number) throws InterruptedException {
    Thread.sleep(100);
    return number;
  }
}

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.StringTokenizer;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapreduce.Job;
import org.apache.hadoop.mapreduce.Mapper;
import org.apache.hadoop.mapreduce.lib.input.FileInputFormat;
import org.apache.hadoop.mapreduce.lib.output.FileOutputFormat;
import org.apache.hadoop.mapreduce.lib.reduce.LongSumReducer;
import org.apache.hadoop.util.GenericOptionsParser;

/** Counts how often each word is in files of HDFS. */
public class WordCount {
  /** It sums up in memory first, because Hadoop sorts all that a mapper writes. */
  public static class Words extends Mapper<Object, Text, Text, LongWritable> {
    private static final int WORDS_MAX = 100_000;
    private final Map<String, Long> counts = new HashMap<>();

    @Override
    protected void map(Object offset, Text line, Context context) throws IOException, InterruptedException {
      var words = new StringTokenizer(line.toString());
      while (words.hasMoreTokens()) counts.merge(words.nextToken(), 1L, Long::sum);
      if (counts.size() > WORDS_MAX) cleanup(context);
    }

    @Override
    protected void cleanup(Context context) throws IOException, InterruptedException {
      for (var each : counts.entrySet()) context.write(new Text(each.getKey()), new LongWritable(each.getValue()));
      counts.clear();
    }
  }

  public static void main(String[] arguments) throws Exception {
    var options = new GenericOptionsParser(arguments);
    var paths = options.getRemainingArgs();
    if (paths.length != 2) {
      System.err.println("name what to read and a new directory for the counts, as in: wordcount /in.txt /counts");
      System.exit(2);
    }
    var job = Job.getInstance(options.getConfiguration(), "wordcount");
    job.setJarByClass(WordCount.class);
    job.setMapperClass(Words.class);
    job.setReducerClass(LongSumReducer.class);
    job.setOutputKeyClass(Text.class);
    job.setOutputValueClass(LongWritable.class);
    FileInputFormat.addInputPath(job, new Path(paths[0]));
    FileOutputFormat.setOutputPath(job, new Path(paths[1]));
    System.exit(job.waitForCompletion(true) ? 0 : 1);
  }
}

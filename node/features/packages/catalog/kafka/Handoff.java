import java.io.FileInputStream;
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;

/**
 * The handoff of a broker: `Handoff SERVERS BROKER restart | remove COUNT | cancel`. Each run reads the state from Kafka,
 * takes the next step, and prints what it waits for. `health` is the broker's alert check.
 */
public class Handoff {
  static final int DONE = 0, WAITING = 1, REFUSED = 3, UNREGISTERED = 4;
  /** These brokers are the controller quorum, and Kafka's own topics have as many replicas. */
  static final int BROKERS_MIN = 3;
  /** Partitions that move at a time. More would take the network from the clients. */
  static final int MOVES_MAX = 100;
  static final long VOTER_LAG_MS = 10_000;

  record Result(int exitCode, String message) {}

  final Admin admin;
  final int self;
  final Map<TopicPartition, TopicPartitionInfo> partitions = new HashMap<>();
  final Map<TopicPartition, PartitionReassignment> moves;
  /** The racks of the live brokers. */
  final Map<Integer, String> live = new HashMap<>();

  public static void main(String[] args) throws Exception {
    var config = new Properties();
    config.load(new FileInputStream("client.properties"));
    config.putAll(Map.of("bootstrap.servers", args[0], "request.timeout.ms", 10_000, "default.api.timeout.ms", 30_000));
    Result result;
    try (Admin admin = Admin.create(config)) {
      Handoff handoff = new Handoff(admin, Integer.parseInt(args[1]));
      result = switch (args[2]) {
        case "remove" -> handoff.remove(Integer.parseInt(args[3]));
        case "cancel" -> handoff.cancel();
        case "health" -> handoff.health();
        default -> handoff.restart();
      };
    } catch (ExecutionException error) {
      result = new Result(WAITING, "Kafka request failed: " + error.getCause().getMessage());
    }
    System.out.println(result.message);
    System.exit(result.exitCode);
  }

  Handoff(Admin admin, int self) throws Exception {
    this.admin = admin;
    this.self = self;
    for (var node : admin.describeCluster().nodes().get()) live.put(node.id(), node.rack());
    moves = admin.listPartitionReassignments().reassignments().get();
    var topics = admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
    for (var topic : admin.describeTopics(topics).allTopicNames().get().values())
      for (var each : topic.partitions()) partitions.put(new TopicPartition(topic.name(), each.partition()), each);
  }

  /** A partition that is being moved has new replicas that are not in sync yet. */
  Result health() throws Exception {
    var problems = new ArrayList<String>();
    long offline = partitions.values().stream().filter(each -> each.leader() == null).count();
    long behind = partitions.keySet().stream()
        .filter(each -> !moves.containsKey(each) && partitions.get(each).isr().size() < replicasOf(each).size())
        .count();
    var down = registered().stream().filter(id -> !live.containsKey(id)).sorted().toList();
    if (offline > 0) problems.add("offline partitions: " + offline);
    if (behind > 0) problems.add("under-replicated partitions: " + behind);
    if (!down.isEmpty()) problems.add("brokers down: " + down);
    voterBehind().ifPresent(result -> problems.add(result.message));
    return new Result(problems.isEmpty() ? DONE : WAITING, String.join(", ", problems));
  }

  /** Only the other replicas count, so a broker that is behind can be restarted. */
  Result restart() throws Exception {
    long behind = own().stream().filter(this::lacksOtherReplica).count();
    if (behind > 0) return new Result(WAITING, "under-replicated partitions: " + behind);
    return voterBehind().orElse(new Result(DONE, "all replicas are in sync"));
  }

  Result remove(int count) throws Exception {
    if (count < BROKERS_MIN) return new Result(REFUSED, "the first " + BROKERS_MIN + " brokers are the controller quorum");
    if (!moves.isEmpty()) return new Result(WAITING, "partitions being moved: " + moves.size());
    for (var partition : partitions.keySet()) {
      int replicas = replicasOf(partition).size();
      if (replicas > count) return new Result(REFUSED, "topic " + partition.topic() + " has " + replicas + " replicas");
    }
    for (int broker = 0; broker < count; broker++)
      if (!live.containsKey(broker)) return new Result(WAITING, "broker " + broker + " is down");
    if (!own().isEmpty()) return move(count);
    var behind = voterBehind();
    if (behind.isPresent()) return behind.get();
    for (var voter : quorum().voters())
      if (voter.replicaId() == self) admin.removeRaftVoter(self, voter.replicaDirectoryId()).all().get();
    if (!isRegistered()) return new Result(DONE, "the broker has no partitions");
    // From now on, new topics avoid this broker. The next run sees those that were created until then.
    admin.unregisterBroker(self).all().get();
    return new Result(WAITING, "unregistering the broker");
  }

  /** Partitions that have moved stay where they are. */
  Result cancel() throws Exception {
    return isRegistered() ? new Result(DONE, "the broker stays") : new Result(UNREGISTERED, "restarting the broker");
  }

  /** Gives each replica to a broker in another rack if there is one, and there to the one that has the fewest. */
  Result move(int count) throws Exception {
    Map<Integer, Integer> load = new HashMap<>();
    for (int broker = 0; broker < count; broker++) load.put(broker, 0);
    for (var partition : partitions.keySet())
      for (int broker : replicasOf(partition)) load.computeIfPresent(broker, (id, replicas) -> replicas + 1);
    Map<TopicPartition, Optional<NewPartitionReassignment>> plan = new HashMap<>();
    for (var partition : own().stream().limit(MOVES_MAX).toList()) {
      var replicas = new ArrayList<>(replicasOf(partition));
      var racks = replicas.stream().filter(id -> id != self).map(live::get).toList();
      Comparator<Integer> byRack = Comparator.comparing(id -> Collections.frequency(racks, live.get(id)));
      int target = load.keySet().stream().filter(id -> !replicas.contains(id)).min(byRack.thenComparing(load::get)).get();
      load.merge(target, 1, Integer::sum);
      replicas.set(replicas.indexOf(self), target);
      plan.put(partition, Optional.of(new NewPartitionReassignment(replicas)));
    }
    admin.alterPartitionReassignments(plan).all().get();
    return new Result(WAITING, "partitions to move: " + own().size());
  }

  /** All these times are by the leader's clock. */
  Optional<Result> voterBehind() throws Exception {
    var voters = quorum().voters();
    long now = voters.stream().mapToLong(voter -> voter.lastCaughtUpTimestamp().orElse(0)).max().orElse(0);
    return voters.stream()
        .filter(voter -> voter.replicaId() != self && now - voter.lastCaughtUpTimestamp().orElse(0) > VOTER_LAG_MS)
        .map(voter -> new Result(WAITING, "controller " + voter.replicaId() + " is not in sync"))
        .findFirst();
  }

  boolean lacksOtherReplica(TopicPartition partition) {
    var inSync = ids(partitions.get(partition).isr());
    return replicasOf(partition).stream().anyMatch(id -> id != self && !inSync.contains(id));
  }

  boolean isRegistered() throws Exception {
    return registered().contains(self);
  }

  List<Integer> registered() throws Exception {
    return ids(admin.describeCluster(new DescribeClusterOptions().includeFencedBrokers(true)).nodes().get());
  }

  QuorumInfo quorum() throws Exception {
    return admin.describeMetadataQuorum().quorumInfo().get();
  }

  List<TopicPartition> own() {
    return partitions.keySet().stream().filter(partition -> replicasOf(partition).contains(self)).toList();
  }

  List<Integer> replicasOf(TopicPartition partition) {
    return ids(partitions.get(partition).replicas());
  }

  static List<Integer> ids(Collection<Node> nodes) {
    return nodes.stream().map(Node::id).toList();
  }
}

// A framework on mesos-rxjava, which speaks protobuf. It runs the tasks of $LINES, and notes all that it hears.
// frameworks.ts has the rules.
import com.mesosphere.mesos.rx.java.SinkOperations;
import com.mesosphere.mesos.rx.java.protobuf.ProtobufMesosClientBuilder;
import com.mesosphere.mesos.rx.java.protobuf.SchedulerCalls;
import com.mesosphere.mesos.rx.java.util.UserAgentEntries;
import java.io.*;
import java.net.URI;
import java.util.*;
import org.apache.mesos.v1.Protos.*;
import org.apache.mesos.v1.scheduler.Protos.Call;
import org.apache.mesos.v1.scheduler.Protos.Event;
import rx.Observable;

public class Scheduler {
  record Planned(String name, String host, double cpus, String end, boolean isWithheld, String command) {}

  static final String name = System.getenv("NAME"), work = System.getenv("WORK");
  static final FrameworkID id = FrameworkID.newBuilder().setValue(name + "-id").build();
  static final Map<String, Planned> plan = new HashMap<>();
  static final List<Planned> waiting = new ArrayList<>();
  static PrintStream log;
  static int subscriptions;
  static volatile boolean isTornDown;

  static Call.Builder call(Call.Type type) {
    return Call.newBuilder().setFrameworkId(id).setType(type);
  }

  static Resource.Builder scalar(String kind, double amount) {
    var value = Value.Scalar.newBuilder().setValue(amount);
    return Resource.newBuilder().setName(kind).setType(Value.Type.SCALAR).setScalar(value);
  }

  static Call answer(Offer offer) {
    var here = waiting.stream().filter(task -> task.host.equals(offer.getUrl().getAddress().getIp())).toList();
    if (here.isEmpty()) return SchedulerCalls.decline(id, List.of(offer.getId()));
    waiting.removeAll(here);
    var launch = Offer.Operation.Launch.newBuilder();
    for (var task : here)
      launch.addTaskInfosBuilder().setName(task.name).setTaskId(TaskID.newBuilder().setValue(task.name))
          .setAgentId(offer.getAgentId()).addResources(scalar("cpus", task.cpus)).addResources(scalar("mem", 32))
          .setCommand(CommandInfo.newBuilder().setValue(task.command));
    var operation = Offer.Operation.newBuilder().setType(Offer.Operation.Type.LAUNCH).setLaunch(launch);
    var accept = Call.Accept.newBuilder().addOfferIds(offer.getId()).addOperations(operation);
    return call(Call.Type.ACCEPT).setAccept(accept).build();
  }

  static List<Call> answer(TaskStatus status) {
    var task = plan.get(status.getTaskId().getValue());
    var uuid = status.hasUuid() ? Base64.getEncoder().encodeToString(status.getUuid().toByteArray()) : "-";
    log.println(String.join(" ", "update", task.name, status.getState().name(), uuid, status.getMessage()));
    var isRunning = status.getState() == TaskState.TASK_RUNNING;
    var calls = new ArrayList<Call>();
    if (status.hasUuid() && !(isRunning && task.isWithheld && subscriptions == 1))
      calls.add(SchedulerCalls.ackUpdate(id, status.getUuid(), status.getAgentId(), status.getTaskId()));
    if (isRunning && task.end.equals("TASK_KILLED"))
      calls.add(call(Call.Type.KILL).setKill(Call.Kill.newBuilder().setTaskId(status.getTaskId())).build());
    return calls;
  }

  static List<Call> answer(Event event) {
    if (!isTornDown && new File(work, "teardown").exists()) {
      isTornDown = true;
      return List.of(call(Call.Type.TEARDOWN).build());
    }
    switch (event.getType()) {
      case SUBSCRIBED:
        subscriptions++;
        log.println("subscribed " + event.getSubscribed().getFrameworkId().getValue());
        return List.of(call(Call.Type.RECONCILE).setReconcile(Call.Reconcile.newBuilder()).build());
      case OFFERS:
        return event.getOffers().getOffersList().stream().map(Scheduler::answer).toList();
      case UPDATE:
        return answer(event.getUpdate().getStatus());
      case ERROR:
        if (!isTornDown) log.println("error " + event.getError().getMessage());
        return List.of();
      default:
        return List.of();
    }
  }

  public static void main(String[] arguments) throws Exception {
    log = new PrintStream(new FileOutputStream(work + "/" + name + ".log", true), true);
    for (var line : System.getenv("LINES").split("\n")) {
      var words = line.split(" ", 6);
      var cpus = Double.parseDouble(words[2]);
      var task = new Planned(words[0], words[1], cpus, words[3], words[4].equals("true"), words[5]);
      plan.put(task.name, task);
      waiting.add(task);
    }
    var credential = name + ":" + System.getenv("SECRET");
    var uri = URI.create("http://" + credential + "@" + System.getenv("MASTER") + "/api/v1/scheduler");
    var info = FrameworkInfo.newBuilder().setId(id).setUser("root").setName(name).setCheckpoint(true);
    for (; !isTornDown; Thread.sleep(1000))
      try {
        ProtobufMesosClientBuilder.schedulerUsingProtos().mesosUri(uri)
            .applicationUserAgentEntry(UserAgentEntries.literal(name, "1"))
            .subscribe(SchedulerCalls.subscribe(id, info.setFailoverTimeout(600).build()))
            .processStream(events -> events.concatMap(event -> Observable.from(answer(event)))
                .map(each -> Optional.of(SinkOperations.create(each, error -> log.println("refused " + error)))))
            .build().openStream().await();
      } catch (Throwable error) {
        log.println("refused " + error);
      }
    System.exit(0);
  }
}

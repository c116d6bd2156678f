import cell.Call;
import cell.CellException;
import cell.Host;
import cell.HostBucket;
import cell.HostTable;
import cell.HostTable.Range;
import cell.Receiver;
import cell.Sender;
import cell.Server;
import cell.Status;
import cells.depot.Crate;
import cells.depot.DepotClient;
import cells.depot.DepotServer;
import cells.depot.Form;
import cells.depot.Shelf;
import cells.depot.Sum;
import cells.depot.Text;
import cells.greeter.GreeterServer;
import cells.greeter.Greeting;
import cells.greeter.Hello;
import cells.greeter.HelloMany;
import cells.mail.Address;
import cells.mail.Message;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The cell of depot.proto. */
final class Depot implements DepotServer {
  private static final HostTable<Crate> CRATES = new HostTable<>(Crate.getDefaultInstance());
  private static final HostTable<Shelf> SHELVES = new HostTable<>(Shelf.getDefaultInstance());
  private static final Host.Lock DOOR = Host.mutex("door");
  private static final Text TEXT = Text.getDefaultInstance();
  private static HostBucket labels;

  public static void main(String[] args) throws InterruptedException {
    String bucket = System.getenv().getOrDefault("BUCKET", "");
    if (!bucket.isEmpty()) {
      labels = new HostBucket(bucket, 18 << 20, List.of("printer"), List.of());
    }
    if (args.length == 0) {
      new Server()
          .add(DepotServer.bind(new Depot()))
          .add(GreeterServer.bind(new Streams()))
          .serve();
    } else if (args[0].equals("work")) {
      Duration lease = Duration.ofSeconds(Long.parseLong(System.getenv("LEASE")));
      new Server().work(() -> Host.mutex("shift").withLease(lease).hold(Depot::shift));
    } else {
      new Server().work(Depot::close);
    }
  }

  private static void shift() throws InterruptedException {
    try {
      System.out.println("working");
      Thread.sleep(Long.MAX_VALUE);
    } finally {
      close();
    }
  }

  private static void close() {
    Host.shield(() -> put("closed", 0));
  }

  @Override
  public Text play(Text request, Call call) {
    List<Object> seen = new ArrayList<>();
    switch (request.getText()) {
      case "rows" -> rows(seen);
      case "errors" -> errors(seen);
      case "transactions" -> transactions(seen);
      case "torn" -> seen.add(undone(Depot::readTorn));
      case "crash" -> Host.atomic(() -> DOOR.hold(Depot::crash));
      case "locks" -> locks(seen);
      case "lead" -> seen.add(outcome(() -> Host.leader().hold(Host::checkLocks)));
      case "send" -> send(seen);
      case "statements" -> statements(seen);
      case "files" -> files(seen);
      default -> seen.add(outcome(Depot::measure));
    }
    return Text.newBuilder().setText(join("\n", seen.stream())).build();
  }

  @Override
  public Crate store(Crate request, Call call) {
    if (request.getLabel().equals("refuse")) {
      throw new CellException(Status.RESOURCE_EXHAUSTED, "slow down");
    }
    if (request.getLabel().equals("huge")) {
      return Crate.newBuilder().setLabel("x".repeat(17 << 20)).build();
    }
    if (request.getLabel().equals("relay")) {
      try (DepotClient client = new DepotClient(request.getShelf())) {
        return client.store(Crate.newBuilder().setLabel("refuse").build());
      }
    }
    return CRATES.get(CRATES.insert(request).getId());
  }

  @Override
  public Text check(Form request, Call call) {
    Form empty = Form.getDefaultInstance();
    return Text.newBuilder().setText(outcome(() -> Host.validate(empty))).build();
  }

  @Override
  public Text hear(Shelf request, Call call) {
    SHELVES.put(request);
    return TEXT;
  }

  @Override
  public Text build(Shelf request, Call call) {
    if (request.getHall() != 13) {
      return hear(request, call);
    }
    Address to = Address.newBuilder().setAddress(request.getName()).build();
    Host.sendMail(Message.newBuilder().addTo(to).build());
    throw new CellException(Status.NOT_FOUND, "undone").permanent();
  }

  private static final class Streams implements GreeterServer {
    @Override
    public Greeting greet(Hello request, Call call) {
      if (request.getName().equals("lose")) {
        lose(1);
      } else {
        put(request.getName(), 0);
      }
      return Greeting.getDefaultInstance();
    }

    @Override
    public Greeting greetAll(Receiver<Hello> requests, Call call) {
      Host.shield(() -> Host.atomic(() -> requests.forEach(hello -> greet(hello, call))));
      return Greeting.getDefaultInstance();
    }

    @Override
    public void greetMany(HelloMany request, Sender<Greeting> replies, Call call) {
      Host.atomic(() -> {
        replies.send(Greeting.getDefaultInstance());
        lose(2);
      });
    }

    @Override
    public void greetEach(Receiver<Hello> requests, Sender<Greeting> replies, Call call) {}
  }

  /** Makes the current transaction lose a race, unless the shelf has this load already. */
  private static void lose(long mark) {
    if (load("race") != mark) {
      apart(() -> outcome(() -> put("race", mark))).join();
    }
    put("lose", 0);
  }

  private static void rows(List<Object> seen) {
    List.of(shelf("aa", -1, 5), shelf("ab", -1, 0), shelf("b", 2, 7), shelf("c", 2, 1))
        .forEach(SHELVES::put);
    SHELVES.update(shelf("b", 2, 8));
    SHELVES.increment("load", -2, "b");
    SHELVES.delete("c");
    seen.add(load("b"));
    seen.add(names(SHELVES.scan(Range.ALL.backwards())));
    seen.add(names(SHELVES.scan(Range.of("hall_load").from(-1).to(-1))));
    seen.add(SHELVES.count(Range.ALL.prefix("a")));
    var first = SHELVES.page(Range.ALL, 2, "");
    var second = SHELVES.page(Range.ALL, 0, first.token());
    seen.add(names(first.rows().stream()) + "|" + names(second.rows().stream()));
    String sql =
        "SELECT hall, CAST(sum(load) AS bigint) AS total FROM shelf"
            + " WHERE name != $1 GROUP BY 1 ORDER BY 2 DESC";
    for (Sum sum : Host.query(Sum.getDefaultInstance(), sql, "ab")) {
      seen.add(sum.getHall() + "=" + sum.getTotal());
    }
  }

  private static void errors(List<Object> seen) {
    Crate one = Crate.newBuilder().setLabel("one").build();
    var packed = CRATES.insert(one).getPacked();
    seen.add(CRATES.getBy("label", "one").getItems());
    String sql =
        "SELECT label AS text FROM crate WHERE packed > $1 AND weight = $2"
            + " AND sealed = $3 AND shelf IS $4 AND tag != $5 AND packed = $6";
    ByteString tag = ByteString.copyFromUtf8("x");
    seen.add(Host.query(TEXT, sql, Instant.EPOCH, 1.5, false, null, tag, packed).size());
    seen.add(outcome(() -> CRATES.insert(one)));
    seen.add(outcome(() -> SHELVES.update(shelf("x", 0, 0))));
    seen.add(outcome(() -> CRATES.get(-1)));
    seen.add(outcome(() -> CRATES.get(1, 2)));
    seen.add(outcome(() -> CRATES.getBy("nope", 1)));
    seen.add(outcome(() -> Host.query(Sum.getDefaultInstance(), "SELECT hall FROM shelf")));
  }

  private static void transactions(List<Object> seen) {
    put("t", 0);
    Callable<Long> late =
        Host.atomic(() -> {
          long load = load("t");
          if (seen.isEmpty()) {
            apart(() -> outcome(() -> put("t", 10))).join();
          }
          seen.add(load + " " + undone(() -> put("inner", 0)));
          outcome(() -> SHELVES.get("\0"));
          put("t", load + 1);
          return Host.carry(() -> SHELVES.count(Range.ALL));
        });
    Host.atomic(() -> {
      var crate = Crate.newBuilder().setCode(ByteString.copyFrom(new byte[10000]));
      for (int i = 0; i < 40; i++) {
        CRATES.insert(crate.setLabel("" + i).build());
      }
      seen.add(Host.query(TEXT, "SELECT label AS text FROM crate").size());
    });
    seen.add(
        names(SHELVES.scan(Range.ALL)) + " " + load("t") + " " + CRATES.scan(Range.ALL).count());
    seen.add(outcome(late::call));
    seen.add(outcome(() -> Host.atomic(() -> put("t", -1))));
  }

  private static void readTorn() {
    long load = load("t");
    apart(() -> outcome(() -> put("t", load + 1))).join();
    load("b");
  }

  private static void crash() {
    put("crashed", 0);
    throw new IllegalStateException("on purpose");
  }

  private static void locks(List<Object> seen) {
    Supplier<String> knock = () -> outcome(() -> DOOR.withoutWaiting().hold(() -> {}));
    DOOR.hold(() -> {
      put("n", 0);
      // An interrupt undoes the transaction, and the lock stays.
      outcome(() -> Host.atomic(Depot::interrupt));
      Thread.interrupted();
      char other = apart(knock).join().charAt(0);
      seen.add(knock.get() + " " + other + " " + outcome(Host::checkLocks));
    });
    var tokens = Stream.generate(() -> apart(() -> DOOR.hold(Depot::add))).limit(8).toList();
    seen.add(tokens.stream().map(CompletableFuture::join).distinct().count());
    seen.add(load("n"));
    seen.add(outcome(Host::checkLocks));
  }

  private static void interrupt() {
    put("interrupted", 0);
    Thread.currentThread().interrupt();
  }

  private static long add() {
    put("n", load("n") + 1);
    return Host.fencingToken();
  }

  private static void send(List<Object> seen) {
    seen.add(undone(() -> sendBoth("undone")));
    Host.atomic(() -> sendBoth("atomic"));
    sendBoth("plain");
    Host.startJob("build", shelf("late", 0, 0), "late", Duration.ofHours(1));
    seen.add(outcome(() -> Host.publish("shelves", "", Crate.getDefaultInstance())).charAt(0));
  }

  private static void sendBoth(String name) {
    Host.publish("shelves", "k", shelf("heard-" + name, 0, 0));
    Host.startJob("build", shelf("built-" + name, 0, 0), name, Duration.ZERO);
  }

  private static void statements(List<Object> seen) {
    seen.add(Host.exec("INSERT INTO shelf VALUES ('a', 1, 5), ('b', 1, 0), ($1, $2, 7)", "c", 2));
    String add = "UPDATE shelf SET load = load + $1 WHERE hall = 1 RETURNING hall, load AS total";
    Host.execReturning(Sum.getDefaultInstance(), add, 1).forEach(sum -> seen.add(sum.getTotal()));
    seen.add(undone(() -> Host.exec("DELETE FROM shelf")));
    Host.atomic(() -> {
      put("d", 0);
      String move = "UPDATE shelf SET hall = 9 WHERE load = 0 RETURNING *";
      seen.add(names(Host.execReturning(Shelf.getDefaultInstance(), move).stream()));
    });
    seen.add(outcome(() -> Host.exec("UPDATE shelf SET load = load - 1")).charAt(0));
  }

  private static void files(List<Object> seen) {
    ByteString data = ByteString.copyFromUtf8("0123456".repeat(2_500_000));
    Host.atomic(() -> {
      labels.put("big", data, "image/png");
      put("big", 0);
    });
    seen.add(undone(Depot::replace));
    HostBucket.Blob big = labels.get("big");
    boolean isNew = Duration.between(big.stored(), Instant.now()).toHours() == 0;
    boolean isRight = data.equals(big.data()) && isNew;
    seen.add(join(" ", Stream.of(big.name(), big.type(), big.size(), isRight)));
    seen.add(labels.stat("big").sha256());
    seen.add(labels.get("big", 8, 3).data().toStringUtf8());
    Stream.of("a/1", "a/2", "a/3").forEach(name -> labels.put(name, ByteString.EMPTY, ""));
    labels.delete("a/2");
    for (HostBucket.Page page : List.of(labels.list("", ""), labels.list("a/", "a/1"))) {
      seen.add(join(" ", page.objects().stream().map(HostBucket.Blob::name)));
    }
    seen.add(outcome(() -> labels.get("undone")));
    seen.add(outcome(() -> labels.put("big", data.concat(data), "")));
  }

  private static void replace() {
    labels.put("undone", ByteString.copyFromUtf8("x"), "");
    labels.delete("big");
  }

  private static void measure() {
    Host.span("outer", () -> outcome(() -> Host.span("inner", () -> SHELVES.get("x"))));
    Host.count("crates_total", 3, Map.of("hall", "north"));
    Host.observe("packing_seconds", Duration.ofMillis(250), Map.of());
  }

  private static String outcome(Host.Action<Exception> action) {
    try {
      action.run();
      return "ok";
    } catch (CellException e) {
      String details = join("", e.details().stream().map(detail -> " " + detail.name()));
      return e.status().code() + " " + e.description() + details;
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static String undone(Runnable action) {
    Host.Action<CellException> failing =
        () -> {
          action.run();
          throw new CellException(Status.NOT_FOUND, "undone");
        };
    return outcome(() -> Host.atomic(failing));
  }

  /** Another thread is outside the current blocks. */
  private static <T> CompletableFuture<T> apart(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, each -> new Thread(each).start());
  }

  private static Shelf shelf(String name, int hall, long load) {
    return Shelf.newBuilder().setName(name).setHall(hall).setLoad(load).build();
  }

  private static void put(String name, long load) {
    SHELVES.put(shelf(name, 0, load));
  }

  private static long load(String name) {
    return SHELVES.get(name).getLoad();
  }

  private static String names(Stream<Shelf> rows) {
    return join(" ", rows.map(Shelf::getName));
  }

  private static String join(String gap, Stream<?> parts) {
    return parts.map(String::valueOf).collect(Collectors.joining(gap));
  }
}

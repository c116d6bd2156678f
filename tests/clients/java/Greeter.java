import static java.nio.charset.StandardCharsets.UTF_8;

import cell.Call;
import cell.CellException;
import cell.Receiver;
import cell.Sender;
import cell.Server;
import cell.Status;
import cells.greeter.GreeterServer;
import cells.greeter.Greeting;
import cells.greeter.Hello;
import cells.greeter.HelloMany;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Behaves as cells/greeter. */
final class Greeter implements GreeterServer {
  private static final int NAME_MAX_BYTES = 256;
  private static final int COUNT_MAX = 1_000_000;
  private static final int EVERYBODY_MAX_BYTES = 4096;

  private final AtomicLong greetings = new AtomicLong();

  public static void main(String[] args) {
    new Server().add(GreeterServer.bind(new Greeter())).serve();
  }

  @Override
  public Greeting greet(Hello request, Call call) {
    return sayHello(checked(request.getName()));
  }

  @Override
  public void greetMany(HelloMany request, Sender<Greeting> replies, Call call) {
    String name = checked(request.getName());
    long count = Integer.toUnsignedLong(request.getCount());
    if (count > COUNT_MAX) {
      throw invalid(count + " greetings, limit " + COUNT_MAX);
    }
    for (int i = 0; i < count; i++) {
      if (i > 0) {
        call.sleep(Duration.ofMillis(Integer.toUnsignedLong(request.getIntervalMs())));
      }
      replies.send(sayHello(name));
    }
  }

  @Override
  public Greeting greetAll(Receiver<Hello> requests, Call call) {
    String everybody = "";
    for (Hello hello : requests) {
      everybody += (everybody.isEmpty() ? "" : ", ") + checked(hello.getName());
      if (everybody.getBytes(UTF_8).length >= EVERYBODY_MAX_BYTES) {
        throw new CellException(
            Status.RESOURCE_EXHAUSTED,
            "these names do not fit into " + EVERYBODY_MAX_BYTES + " bytes");
      }
    }
    if (everybody.isEmpty()) {
      throw invalid("nobody was named");
    }
    return sayHello(everybody);
  }

  @Override
  public void greetEach(Receiver<Hello> requests, Sender<Greeting> replies, Call call) {
    for (Hello hello : requests) {
      replies.send(greet(hello, call));
    }
  }

  private Greeting sayHello(String to) {
    return Greeting.newBuilder()
        .setText("Hello, " + to + "!")
        .setNumber(greetings.incrementAndGet())
        .build();
  }

  private static String checked(String name) {
    int size = name.getBytes(UTF_8).length;
    if (size == 0) {
      throw invalid("a greeting needs a name");
    }
    if (size > NAME_MAX_BYTES) {
      throw invalid("a name of " + size + " bytes, limit " + NAME_MAX_BYTES);
    }
    return name;
  }

  private static CellException invalid(String text) {
    return new CellException(Status.INVALID_ARGUMENT, text);
  }
}

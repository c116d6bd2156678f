import cell.Call;
import cell.CellException;
import cell.Sender;
import cell.Server;
import cells.greeter.GreeterClient;
import cells.greeter.GreeterImplBase;
import cells.greeter.GreeterServer;
import cells.greeter.Greeting;
import cells.greeter.Hello;
import cells.greeter.HelloMany;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A cell that shows its limits, and with an argument a client that fills it. See cell.bats. */
final class Gauge extends GreeterImplBase {
  public static void main(String[] args) {
    if (args.length == 0) {
      new Server().add(GreeterServer.bind(new Gauge())).serve();
      return;
    }
    try (GreeterClient client = new GreeterClient(args[0])) {
      int streams = 0;
      try {
        while (client.greetMany(HelloMany.getDefaultInstance()).receive() != null) {
          streams++;
        }
      } catch (CellException e) {
        System.out.println(streams + " streams, then " + e.status());
      }
      List<CompletableFuture<Greeting>> calls = new ArrayList<>();
      while (calls.size() < 200) {
        calls.add(client.greetAsync(Hello.getDefaultInstance()));
      }
      calls.forEach(CompletableFuture::join);
    }
  }

  /** Holds its thread for a moment, and returns the heap's maximum. */
  @Override
  public Greeting greet(Hello request, Call call) {
    call.sleep(Duration.ofMillis(10));
    return Greeting.newBuilder().setNumber(Runtime.getRuntime().maxMemory()).build();
  }

  /** Holds its thread until the call is cancelled. */
  @Override
  public void greetMany(HelloMany request, Sender<Greeting> replies, Call call) {
    replies.send(Greeting.getDefaultInstance());
    call.sleep(Duration.ofDays(1));
  }
}

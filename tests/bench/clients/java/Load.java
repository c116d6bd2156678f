import cells.bench.BenchClient;
import cells.bench.Reply;
import cells.bench.Request;
import java.util.List;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** One loop of calls. A single loop blocks; several use callbacks. */
final class Load {
  record Stub(
      Function<Request, Reply> blocking, Function<Request, CompletableFuture<Reply>> async) {}

  private final Stub stub;
  private final long end;
  private final LongStream.Builder latencies = LongStream.builder();
  private final CompletableFuture<LongStream> done = new CompletableFuture<>();
  private Request request = Request.newBuilder().setText("0123456789abcdef").build();
  private long sent;

  private Load(Stub stub, long end) {
    this.stub = stub;
    this.end = end;
  }

  public static void main(String[] args) {
    Stub stub = args[0].equals("cell") ? cell(args[1]) : Grpc.connect(args[1]);
    Scanner in = new Scanner(System.in);
    while (in.hasNextInt()) {
      measure(stub, in.nextInt(), in.nextLong() * 1_000_000);
    }
  }

  /** The default deadline is the 30 s that the benchmark asks for. */
  private static Stub cell(String name) {
    BenchClient client = new BenchClient(name);
    return new Stub(client::echo, client::echoAsync);
  }

  private static void measure(Stub stub, int inFlight, long nanos) {
    long start = System.nanoTime();
    List<Load> loops =
        Stream.generate(() -> new Load(stub, start + nanos)).limit(inFlight).toList();
    loops.forEach(inFlight == 1 ? Load::runBlocking : Load::runAsync);
    loops.forEach(loop -> loop.done.join());
    long elapsed = System.nanoTime() - start;
    long[] all = loops.stream().flatMapToLong(loop -> loop.done.join()).sorted().toArray();
    System.out.println(all.length + " " + elapsed + " " + all[all.length / 2]);
  }

  private void runBlocking() {
    while (!done.isDone()) {
      check(stub.blocking.apply(next()));
    }
  }

  private void runAsync() {
    while (!done.isDone()) {
      CompletableFuture<Reply> reply = stub.async.apply(next());
      if (!reply.isDone()) {
        reply.whenComplete(this::resume);
        return;
      }
      reply.whenComplete(this::settle);
    }
  }

  private void resume(Reply reply, Throwable failure) {
    settle(reply, failure);
    runAsync();
  }

  private void settle(Reply reply, Throwable failure) {
    if (failure == null) {
      check(reply);
    } else {
      done.completeExceptionally(failure);
    }
  }

  private Request next() {
    request = request.toBuilder().setNumber(request.getNumber() + 1).build();
    sent = System.nanoTime();
    return request;
  }

  private void check(Reply reply) {
    long now = System.nanoTime();
    latencies.add(now - sent);
    if (!reply.equals(Echo.answer(request))) {
      done.completeExceptionally(new IllegalStateException("wrong reply: " + reply));
    } else if (now - end >= 0) {
      done.complete(latencies.build());
    }
  }
}

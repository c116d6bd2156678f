package cell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import com.google.protobuf.ByteString;
import com.google.protobuf.StringValue;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import org.junit.After;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import org.junit.rules.Timeout;

/** A server with four handler threads against a scripted host. */
public class ServerTest {
  private static final int THREADS = 4;

  @Rule public final TemporaryFolder folder = new TemporaryFolder();
  @Rule public final Timeout timeout = Timeout.seconds(60);

  private final Semaphore started = new Semaphore(0);
  private final Semaphore cancelled = new Semaphore(0);
  private final Service service =
      new Service("test.Test", ByteString.EMPTY)
          .unary(Peer.UNARY, this::handle)
          .bidiStream(Peer.BIDI, (requests, replies, call) -> requests.forEach(replies::send));
  private final Server server = new Server().add(service);
  private CompletableFuture<Void> serving;
  private Peer host;

  @Before
  public void serve() throws IOException {
    Path socket = folder.newFolder().toPath().resolve("host.sock");
    try (var listener = Peer.listen(socket)) {
      serving = CompletableFuture.runAsync(() -> server.serve(socket, THREADS), Threads.CALLBACKS);
      host = new Peer(listener).hello(Limits.CLIENT);
    }
  }

  @After
  public void close() throws IOException {
    host.close();
  }

  @Test
  public void queuesCallsAndAnswersPingsWhileAllThreadsAreBusy() throws Exception {
    for (int id = 1; id <= THREADS; id++) {
      request(id, "wait");
    }
    started.acquire(THREADS);
    request(5, "queued");
    ops(6, "Ping", "there?");
    assertEquals("there?", host.expectText(Frame.REPLY, 6));
    host.send(Frame.CANCEL, 1, 0);
    host.expectError(1, Status.CANCELLED);
    assertEquals("queued", host.expectText(Frame.REPLY, 5));
  }

  @Test
  public void aSlowHandlerAfterQuickOnesBlocksNobody() throws Exception {
    long id = 0;
    for (int round = 0; round < 20; round++) {
      for (int quick = 0; quick < 20; quick++) {
        assertServes(++id);
      }
      long slow = ++id;
      request(slow, "wait");
      started.acquire();
      assertServes(++id);
      host.send(Frame.CANCEL, slow, 0);
      host.expectError(slow, Status.CANCELLED);
    }
  }

  @Test
  public void keepsAThreadForUnaryCalls() throws IOException {
    for (int id = 1; id <= THREADS; id++) {
      host.send(Frame.REQUEST, id, Peer.BIDI.hash);
    }
    assertEquals(Frame.DETAILS, host.expect(Frame.CONTEXT, THREADS).code());
    host.expectError(THREADS, Status.RESOURCE_EXHAUSTED);
    assertServes(5);
    host.send(Frame.END, 1, 0);
    host.expect(Frame.END, 1);
    host.send(Frame.REQUEST, 6, Peer.BIDI.hash);
    host.send(Frame.END, 6, 0);
    host.expect(Frame.END, 6);
  }

  @Test
  public void endOfFileCancelsHandlersAndReturns() throws Exception {
    request(1, "wait");
    started.acquire();
    host.close();
    cancelled.acquire();
    serving.join();
  }

  @Test
  public void endsACallAtItsDeadline() throws IOException {
    host.send(new Frame(0, 0, Frame.REQUEST, 0, 1, Peer.BIDI.hash, 0, 1_000_000));
    host.expectError(1, Status.DEADLINE_EXCEEDED);
  }

  @Test
  public void forgetsRequestsThatAreCancelledHalfway() throws IOException {
    for (int id = 1; id <= 20; id++) {
      beginFragments(id);
      host.send(Frame.CANCEL, id, 0);
      host.expectError(id, Status.CANCELLED);
    }
  }

  @Test
  public void refusesANinthUnfinishedBody() throws IOException {
    for (int id = 1; id <= 9; id++) {
      beginFragments(id);
    }
    host.expectError(9, Status.RESOURCE_EXHAUSTED);
    host.send(new Frame(1, 0, Frame.REQUEST, 0, 9, Peer.UNARY.hash, 0, 0), (byte) 0);
    assertServes(10);
  }

  @Test
  public void aBadCallCostsOnlyItself() throws IOException {
    host.send(Frame.REQUEST, 1, 12345);
    host.expectError(1, Status.UNIMPLEMENTED);
    host.send(Frame.REQUEST, 2, Peer.UNARY.hash, (byte) 0xff);
    host.expectError(2, Status.INVALID_ARGUMENT);
    request(3, "wait");
    host.send(Frame.ITEM, 3, 0);
    host.expectError(3, Status.INVALID_ARGUMENT);
    assertServes(4);
  }

  @Test
  public void anInterruptedHandlerKeepsTheSocket() throws IOException {
    request(1, "interrupt");
    host.expect(Frame.REPLY, 1);
    assertServes(2);
  }

  @Test
  public void cutsAnErrorTextBetweenCharacters() throws IOException {
    request(1, "fail");
    assertEquals(Frame.TEXT, host.expect(Frame.CONTEXT, 1).code());
    host.expectError(1, Status.ABORTED);
    assertEquals("  " + "\u00e9".repeat(118), new String(host.body, UTF_8));
  }

  @Test
  public void passesOnThePlainLogLevel() throws IOException {
    CompletableFuture<String> level = new CompletableFuture<>();
    server.onLogLevel(level::complete);
    ops(1, "SetLogLevel", "warn,db=debug");
    assertEquals("warn", level.join());
  }

  @Test
  public void interceptorsNestAroundHandlersButNotOps() throws IOException {
    close();
    server.intercept(new Mark("a")).intercept(new Mark("b"));
    serve();
    request(1, "-");
    assertEquals("-abba", host.expectText(Frame.REPLY, 1));
    host.send(Frame.REQUEST, 2, Peer.BIDI.hash);
    host.send(Frame.ITEM, 2, 0, Peer.encode("-"));
    assertEquals("-abba", host.expectText(Frame.ITEM, 2));
    ops(3, "Ping", "-");
    assertEquals("-", host.expectText(Frame.REPLY, 3));
  }

  @Test
  public void handlersSeeTheDrain() throws IOException {
    request(1, "draining");
    assertEquals("false", host.expectText(Frame.REPLY, 1));
    ops(2, "Drain", "");
    host.expect(Frame.REPLY, 2);
    request(3, "draining");
    assertEquals("true", host.expectText(Frame.REPLY, 3));
  }

  @Test
  public void failsWhenTheHostBreaksARule() throws IOException {
    assertServes(2);
    request(1, "an old id");
    var e = (CellException) assertThrows(CompletionException.class, serving::join).getCause();
    assertEquals(Status.INTERNAL, e.status());
  }

  @Test
  public void refusesAMethodTwice() {
    Server twice = new Server().add(service).add(service);
    assertThrows(
        IllegalArgumentException.class, () -> twice.serve(folder.getRoot().toPath(), THREADS));
  }

  private StringValue handle(StringValue request, Call call) {
    switch (request.getValue()) {
      case "wait" -> {
        call.onCancel(cancelled::release);
        started.release();
        call.sleep(Duration.ofDays(1));
      }
      case "draining" -> {
        return StringValue.of(String.valueOf(call.isDraining()));
      }
      case "interrupt" -> Thread.currentThread().interrupt();
      case "fail" -> throw new CellException(Status.ABORTED, "\n\ud800" + "\u00e9".repeat(200));
      default -> {}
    }
    return request;
  }

  private void request(long id, String text) throws IOException {
    host.send(Frame.REQUEST, id, Peer.UNARY.hash, Peer.encode(text));
  }

  private void beginFragments(long id) throws IOException {
    host.send(new Frame(1, 0, Frame.REQUEST, Frame.MORE, id, Peer.UNARY.hash, 2, 0), (byte) 0);
  }

  private void ops(long id, String method, String text) throws IOException {
    byte[] body = Peer.encode(text);
    int hash = Method.hash("cell.ops.v1.Ops/" + method);
    host.send(Frame.of(Frame.REQUEST, Ops.CHANNEL, id, hash).fragment(0, body.length), body);
  }

  private void assertServes(long id) throws IOException {
    request(id, "echo");
    assertEquals("echo", host.expectText(Frame.REPLY, id));
  }
}

package cell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.StringValue;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.After;
import org.junit.Before;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.TemporaryFolder;
import org.junit.rules.Timeout;

/** A client against a scripted server. */
public class ClientTest {
  private static final long ALL_CALLS = -1;
  private static final StringValue HI = StringValue.of("hi");

  @Rule public final TemporaryFolder folder = new TemporaryFolder();
  @Rule public final Timeout timeout = Timeout.seconds(60);

  private final List<Peer> peers = new ArrayList<>();
  private Path root;
  private ServerSocketChannel listener;
  private Client client;

  @Before
  public void listen() throws IOException {
    root = folder.getRoot().toPath();
    listener = Peer.listen(folder.newFolder("cells").toPath().resolve("mock.sock"));
    client = new Client("mock", root);
  }

  @After
  public void close() throws IOException {
    client.close();
    listener.close();
    for (Peer peer : peers) {
      peer.close();
    }
  }

  @Test
  public void finishesOldCallsAndMovesRefusedOnesAfterGoaway() throws IOException {
    var taken = call("taken");
    var refused = call("refused");
    Peer old = acceptRequests(2);
    old.send(Frame.GOAWAY, ALL_CALLS, 0);
    old.send(Frame.GOAWAY, 1, 0);
    Peer next = accept(Limits.SERVER);
    assertEquals("refused", next.expectText(Frame.REQUEST, 1));
    next.reply(1, "new");
    old.reply(1, "old");
    assertEquals("old", taken.join().getValue());
    assertEquals("new", refused.join().getValue());
    old.expectClosed();
  }

  @Test
  public void interceptorsNestAndPassOnCancelsAndErrors() throws IOException {
    client = client.withInterceptor(new Mark("a")).withInterceptor(new Mark("b"));
    var reply = call("-");
    Peer peer = accept(Limits.SERVER);
    peer.reply(1, peer.expectText(Frame.REQUEST, 1));
    assertEquals("-abba", reply.join().getValue());
    client.oneWay(Peer.UNARY, HI, CallOptions.DEFAULT);
    assertEquals("hiab", peer.expectText(Frame.ONE_WAY, 2));

    var stream = client.bidiStream(Peer.BIDI, CallOptions.DEFAULT);
    stream.send(HI);
    peer.expect(Frame.REQUEST, 3);
    peer.send(Frame.ITEM, 3, 0, Peer.encode(peer.expectText(Frame.ITEM, 3)));
    assertEquals("hiabba", stream.receive().getValue());

    var unwanted = call("");
    peer.expect(Frame.REQUEST, 4);
    unwanted.cancel(false);
    peer.expect(Frame.CANCEL, 4);
    client.close();
    var e =
        assertThrows(CellException.class, () -> client.call(Peer.UNARY, HI, CallOptions.DEFAULT));
    assertEquals(Status.CANCELLED, e.status());
  }

  @Test
  public void beginsNoCallAfterTheFirstGoaway() throws IOException {
    var first = call("a");
    call("keeps the connection open");
    Peer old = acceptRequests(2);
    old.send(Frame.GOAWAY, ALL_CALLS, 0);
    old.reply(1, "");
    first.join();
    call("later");
    assertEquals("later", accept(Limits.SERVER).expectText(Frame.REQUEST, 1));
  }

  @Test
  public void replaysARefusedStreamWithinTheNewWindow() throws IOException {
    var stream = client.bidiStream(Peer.BIDI, CallOptions.DEFAULT);
    Peer old = acceptRequests(1);
    stream.send(StringValue.of("a"));
    stream.send(StringValue.of("b"));
    stream.closeSend();
    old.send(Frame.GOAWAY, 0, 0);
    Peer next = accept(new Limits(1000, 10, 1, false));
    next.expect(Frame.REQUEST, 1);
    assertEquals("a", next.expectText(Frame.ITEM, 1));
    call("passes the stream");
    next.expect(Frame.REQUEST, 2);
    next.send(Frame.CREDIT, 1, 100);
    assertEquals("b", next.expectText(Frame.ITEM, 1));
    next.expect(Frame.END, 1);
  }

  @Test
  public void repeatsOnlyIdempotentCallsAfterALoss() throws IOException {
    var unsafe = call("unsafe");
    client.callAsync(Peer.SAFE, HI, CallOptions.DEFAULT);
    acceptRequests(2).close();
    assertFails(Status.UNAVAILABLE, unsafe);
    assertEquals("hi", accept(Limits.SERVER).expectText(Frame.REQUEST, 1));
  }

  @Test
  public void endsACallAtItsSecondLoss() throws IOException {
    var poison = client.callAsync(Peer.SAFE, HI, CallOptions.DEFAULT);
    for (int i = 0; i < 2; i++) {
      acceptRequests(1).send(Frame.GOAWAY, 0, 0);
      acceptRequests(1).close();
    }
    assertFails(Status.UNAVAILABLE, poison);
  }

  @Test
  public void repeatsARequestThatNeverLeftWhole() throws IOException {
    call("x".repeat(12 << 20));
    acceptRequests(1).close();
    assertTrue(accept(Limits.SERVER).expect(Frame.REQUEST, 1).total() > 12 << 20);
  }

  @Test
  public void endsAcceptedCallsWithTheStatusOfAGoaway() throws IOException {
    var accepted = call("a");
    call("b");
    acceptRequests(2).send(Frame.GOAWAY, 1, Status.DATA_LOSS.code());
    assertFails(Status.DATA_LOSS, accepted);
    assertEquals("b", accept(Limits.SERVER).expectText(Frame.REQUEST, 1));
  }

  @Test
  public void namesARemoteCellAndReadsItsRefusal() throws IOException {
    try (var broker = Peer.listen(root.resolve("connect.sock"));
        Client remote = new Client("mock@far", root)) {
      var call = remote.callAsync(Peer.SAFE, HI, CallOptions.DEFAULT);
      try (Peer peer = new Peer(broker)) {
        assertEquals("mock@far\n", new String(peer.read(9), UTF_8));
        peer.send(Frame.HELLO, 0, 0, Limits.SERVER.encode());
        peer.send(Frame.GOAWAY, 0, Status.NOT_FOUND.code(), "no such cell".getBytes(UTF_8));
      }
      assertEquals("no such cell", assertFails(Status.NOT_FOUND, call).description());
    }
  }

  @Test
  public void sendsAnOldServerTheKeyAndNoValues() throws IOException {
    ByteString k = ByteString.copyFromUtf8("k");
    client.callAsync(Peer.UNARY, HI, CallOptions.DEFAULT.withIdempotencyKey(k).withValue("a", k));
    Peer peer = accept(new Limits(1000, 1, 1000, false));
    peer.expect(Frame.REQUEST, 1);
    assertEquals("\4\0\3\1\0k\n\2hi", ByteString.copyFrom(peer.body).toStringUtf8());
  }

  @Test
  public void countsACancelledCallUntilItsTerminalFrame() throws IOException {
    var first = call("first");
    Peer peer = accept(new Limits(1000, 1, 1000, false));
    peer.expect(Frame.REQUEST, 1);
    first.cancel(false);
    peer.expect(Frame.CANCEL, 1);
    CallOptions brief = CallOptions.DEFAULT.withTimeout(Duration.ofMillis(20));
    assertFails(Status.DEADLINE_EXCEEDED, client.callAsync(Peer.UNARY, HI, brief));
    call("third");
    peer.reply(1, "late");
    assertEquals("third", peer.expectText(Frame.REQUEST, 2));
  }

  @Test
  public void joinsInterleavedFragments() throws IOException {
    var first = call("a");
    var second = call("b");
    Peer peer = acceptRequests(2);
    for (int id = 1; id <= 2; id++) {
      peer.send(new Frame(2, 0, Frame.REPLY, Frame.MORE, id, 0, 3, 0), (byte) 0x0a, (byte) 1);
    }
    peer.send(new Frame(1, 0, Frame.REPLY, 0, 2, 0, 0, 0), (byte) 'B');
    peer.send(new Frame(1, 0, Frame.REPLY, 0, 1, 0, 0, 0), (byte) 'A');
    assertEquals("AB", first.join().getValue() + second.join().getValue());
  }

  @Test
  public void refusesAHugeReplyAndKeepsTheConnection() throws IOException {
    var huge = call("a");
    var other = call("b");
    Peer peer = acceptRequests(2);
    peer.send(new Frame(1, 0, Frame.REPLY, Frame.MORE, 1, 0, 0xffffffffL, 0), (byte) 0);
    peer.reply(2, "fine");
    assertFails(Status.RESOURCE_EXHAUSTED, huge);
    assertEquals("fine", other.join().getValue());
  }

  @Test
  public void dropsAServerThatBreaksARule() throws IOException {
    List<Frame> broken =
        List.of(
            Frame.of(12, 0, 1, 0),
            Frame.of(Frame.HELLO, 0, 0, 0),
            Frame.of(Frame.REQUEST, 0, 1, 0),
            Frame.of(Frame.REPLY, 0, 2, 0),
            Frame.of(Frame.ERROR, 0, 1, 0),
            Frame.of(Frame.ITEM, 0, 1, 0),
            Frame.of(Frame.CREDIT, 0, 1, 1),
            new Frame(-1, 0, Frame.REPLY, 0, 1, 0, 0, 0),
            new Frame(0, 0, Frame.REPLY, 16, 1, 0, 0, 0),
            new Frame(1, 0, Frame.REPLY, 0, 1, 0, 2, 0),
            new Frame(1, 0, Frame.REPLY, Frame.MORE, 1, 0, 0, 0),
            new Frame(1, 0, Frame.REPLY, Frame.METADATA, 1, 0, 1, 0));
    for (Frame frame : broken) {
      var call = call("a");
      Peer peer = acceptRequests(1);
      peer.send(frame, new byte[Math.max(frame.length(), 0)]);
      assertTrue(
          frame.toString(),
          assertFails(Status.UNAVAILABLE, call).getCause() instanceof ProtocolException);
      peer.expectClosed();
    }
  }

  @Test
  public void dropsAServerThatIgnoresTheWindow() throws IOException {
    client.bidiStream(Peer.BIDI, CallOptions.DEFAULT);
    Peer peer = acceptRequests(1);
    for (int i = 0; i < Limits.CLIENT.window() / Frame.BODY_MAX + 2; i++) {
      peer.send(Frame.ITEM, 1, 0, new byte[Frame.BODY_MAX]);
    }
    peer.expectClosed();
  }

  @Test
  public void anInterruptCancelsTheCallAndKeepsTheSocket() throws IOException {
    var first = call("a");
    Peer peer = acceptRequests(1);
    peer.reply(1, "");
    first.join();
    Thread.currentThread().interrupt();
    var e =
        assertThrows(CellException.class, () -> client.call(Peer.UNARY, HI, CallOptions.DEFAULT));
    assertTrue(Thread.interrupted());
    assertEquals(Status.CANCELLED, e.status());
    peer.expect(Frame.REQUEST, 2);
    peer.expect(Frame.CANCEL, 2);
  }

  @Test
  public void aBlockingCallMeetsItsDeadlineAndLeavesTheSocketWatched() throws IOException {
    var first = call("a");
    Peer peer = acceptRequests(1);
    peer.reply(1, "");
    first.join();
    CallOptions brief = CallOptions.DEFAULT.withTimeout(Duration.ofMillis(20));
    var e = assertThrows(CellException.class, () -> client.call(Peer.UNARY, HI, brief));
    assertEquals(Status.DEADLINE_EXCEEDED, e.status());
    peer.send(Frame.GOAWAY, ALL_CALLS, 0);
    assertThrows(IOException.class, () -> peer.read(1000));
  }

  @Test
  public void aDependentStageMayBlock() throws IOException {
    var chained = call("a").thenApply(reply -> client.call(Peer.UNARY, HI, CallOptions.DEFAULT));
    Peer peer = acceptRequests(1);
    peer.reply(1, "");
    peer.expect(Frame.REQUEST, 2);
    peer.reply(2, "done");
    assertEquals("done", chained.join().getValue());
  }

  @Test
  public void aStalledServerCannotHoldACallPastItsDeadline() throws IOException {
    call("x".repeat(12 << 20));
    acceptRequests(1);
    CallOptions brief = CallOptions.DEFAULT.withTimeout(Duration.ofMillis(20));
    var e = assertThrows(CellException.class, () -> client.oneWay(Peer.UNARY, HI, brief));
    assertEquals(Status.DEADLINE_EXCEEDED, e.status());
  }

  @Test
  public void closingCancelsOpenAndLaterCalls() throws IOException {
    var open = call("a");
    Peer peer = acceptRequests(1);
    client.close();
    assertFails(Status.CANCELLED, open);
    assertFails(Status.CANCELLED, call("b"));
    peer.expectClosed();
  }

  @Test
  public void connectsAgainWhenTheListenQueueWasFull() throws IOException {
    var address = listener.getLocalAddress();
    listener.close();
    Files.delete(root.resolve("cells/mock.sock"));
    listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address, 1);
    // Linux queues one connection more than the backlog.
    SocketChannel.open(address).close();
    SocketChannel.open(address).close();
    call("patient");
    listener.accept().close();
    listener.accept().close();
    assertEquals("patient", accept(Limits.SERVER).expectText(Frame.REQUEST, 1));
  }

  @Test
  public void failsWithoutAServer() throws IOException {
    listener.close();
    assertFails(Status.UNAVAILABLE, call("a"));
  }

  @Test
  public void refusesBadArguments() {
    for (String name : List.of("", "../core", "a\nb", "a@", "a".repeat(64))) {
      assertThrows(IllegalArgumentException.class, () -> new Client(name, root));
    }
    assertThrows(IllegalArgumentException.class, () -> new Trace("00", "00", 0));
    assertThrows(
        IllegalArgumentException.class,
        () -> CallOptions.DEFAULT.withIdempotencyKey(ByteString.EMPTY));
  }

  @Test
  public void findsOnlyItsOwnUsersNode() throws IOException {
    Path node = folder.newFolder("rundir", "node1").toPath();
    Files.createFile(node.resolve("core.sock"));
    int owner = RunDirectory.effectiveUid();
    if (owner == 0) {
      owner = 1234;
      Files.setAttribute(node, "unix:uid", owner);
    }
    List<Path> candidates = RunDirectory.candidates(root.resolve("a/b"), null, owner);
    candidates.removeIf(path -> !path.startsWith(root));
    assertEquals(Optional.of(node), RunDirectory.firstWithNode(candidates, owner));
    assertEquals(Optional.empty(), RunDirectory.firstWithNode(candidates, owner + 1));
  }

  private CompletableFuture<StringValue> call(String text) {
    return client.callAsync(Peer.UNARY, StringValue.of(text), CallOptions.DEFAULT);
  }

  private Peer accept(Limits limits) throws IOException {
    Peer peer = new Peer(listener);
    peers.add(peer);
    return peer.hello(limits);
  }

  private Peer acceptRequests(int count) throws IOException {
    Peer peer = accept(Limits.SERVER);
    for (int id = 1; id <= count; id++) {
      peer.expect(Frame.REQUEST, id);
    }
    return peer;
  }

  private static CellException assertFails(Status status, CompletableFuture<?> call) {
    var e = (CellException) assertThrows(CompletionException.class, call::join).getCause();
    assertEquals(status, e.status());
    return e;
  }
}

package cell;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import com.google.protobuf.StringValue;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;

/** The other end of a connection, which a test drives frame by frame. */
final class Peer implements AutoCloseable {
  static final Method<StringValue, StringValue> UNARY = method("Unary", Method.Kind.UNARY, false);
  static final Method<StringValue, StringValue> SAFE = method("Safe", Method.Kind.UNARY, true);
  static final Method<StringValue, StringValue> BIDI =
      method("Bidi", Method.Kind.BIDI_STREAM, false);

  /** The body of the frame that was read last. */
  byte[] body;

  private final SocketChannel socket;

  Peer(ServerSocketChannel listener) throws IOException {
    socket = listener.accept();
  }

  static ServerSocketChannel listen(Path path) throws IOException {
    return ServerSocketChannel.open(StandardProtocolFamily.UNIX)
        .bind(UnixDomainSocketAddress.of(path));
  }

  static byte[] encode(String text) {
    return StringValue.of(text).toByteArray();
  }

  Peer hello(Limits limits) throws IOException {
    expect(Frame.HELLO, 0);
    send(Frame.HELLO, 0, 0, limits.encode());
    return this;
  }

  Frame expect(int kind, long id) throws IOException {
    Frame frame = Frame.read(Frame.wrap(read(Frame.HEADER_SIZE)));
    body = read(frame.length());
    assertEquals(frame.toString(), kind, frame.kind());
    assertEquals(frame.toString(), id, frame.id());
    return frame;
  }

  String expectText(int kind, long id) throws IOException {
    expect(kind, id);
    return StringValue.parseFrom(body).getValue();
  }

  void expectError(long id, Status status) throws IOException {
    assertEquals(status, Status.forCode(expect(Frame.ERROR, id).code()));
  }

  void expectClosed() {
    assertThrows(IOException.class, () -> read(1));
  }

  void reply(long id, String text) throws IOException {
    send(Frame.REPLY, id, 0, encode(text));
  }

  void send(int kind, long id, int code, byte... bytes) throws IOException {
    send(Frame.of(kind, 0, id, code).fragment(0, bytes.length), bytes);
  }

  void send(Frame frame, byte... bytes) throws IOException {
    ByteBuffer out = Frame.wrap(new byte[Frame.HEADER_SIZE + bytes.length]);
    frame.write(out);
    socket.write(out.put(bytes).flip());
  }

  byte[] read(int size) throws IOException {
    ByteBuffer in = ByteBuffer.allocate(size);
    while (in.hasRemaining()) {
      if (socket.read(in) < 0) {
        throw new EOFException();
      }
    }
    return in.array();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  private static Method<StringValue, StringValue> method(
      String name, Method.Kind kind, boolean idempotent) {
    return new Method<>(
        "test.Test/" + name, kind, 0, idempotent, StringValue.parser(), StringValue.parser());
  }
}

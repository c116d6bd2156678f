package cell;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import java.util.Objects;

/**
 * Describes one method of a service. Generated code has a constant for each.
 *
 * @param <Q> the request
 * @param <R> the reply
 */
public final class Method<Q extends MessageLite, R extends MessageLite> {
  /** Says which sides send a stream. */
  public enum Kind {
    UNARY,
    SERVER_STREAM,
    CLIENT_STREAM,
    BIDI_STREAM;

    boolean clientStreams() {
      return this == CLIENT_STREAM || this == BIDI_STREAM;
    }

    boolean serverStreams() {
      return this == SERVER_STREAM || this == BIDI_STREAM;
    }
  }

  final Kind kind;
  final int channel;
  final int hash;
  final boolean idempotent;
  private final String fullName;
  private final Parser<Q> requests;
  private final Parser<R> replies;

  /** Describes the method with a full name such as {@code cell.greeter.v1.Greeter/Greet}. */
  public Method(
      String fullName,
      Kind kind,
      int channel,
      boolean idempotent,
      Parser<Q> requests,
      Parser<R> replies) {
    if (channel < 0 || channel > 255) {
      throw new IllegalArgumentException(fullName + ": channel " + channel + " is not 0 to 255");
    }
    this.fullName = fullName;
    this.kind = Objects.requireNonNull(kind, "kind");
    this.channel = channel;
    this.hash = hash(fullName);
    this.idempotent = idempotent;
    this.requests = Objects.requireNonNull(requests, "requests");
    this.replies = Objects.requireNonNull(replies, "replies");
  }

  /** Returns which sides send a stream. */
  public Kind kind() {
    return kind;
  }

  /** Returns whether a call may be carried out twice. */
  public boolean isIdempotent() {
    return idempotent;
  }

  /** Returns the full name. */
  @Override
  public String toString() {
    return fullName;
  }

  /** FNV-1a, with 0 replaced by 1. */
  static int hash(String fullName) {
    int hash = 0x811c9dc5;
    for (byte b : fullName.getBytes(UTF_8)) {
      hash = (hash ^ (b & 0xff)) * 0x01000193;
    }
    return hash == 0 ? 1 : hash;
  }

  void require(Kind expected) {
    if (kind != expected) {
      throw new IllegalArgumentException(fullName + " is " + kind + ", not " + expected);
    }
  }

  Q parseRequest(Body body) {
    return parse(requests, body, Status.INVALID_ARGUMENT, "request");
  }

  R parseReply(Body body) {
    return parse(replies, body, Status.INTERNAL, "reply");
  }

  private <T> T parse(Parser<T> parser, Body body, Status status, String what) {
    try {
      return parser.parseFrom(body.bytes(), body.start(), body.size() - body.start());
    } catch (InvalidProtocolBufferException e) {
      throw new CellException(status, what + " of " + fullName + ": " + e.getMessage(), e);
    }
  }
}

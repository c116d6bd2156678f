package cell;

import java.util.List;

/** Receives a reply's headers and trailers. Use it for one call at a time. */
public final class ReplyMetadata {
  volatile List<Entry> headers = List.of();
  volatile List<Entry> trailers = List.of();

  /** Creates an empty one, for {@link CallOptions#withReply}. */
  public ReplyMetadata() {}

  /** Returns the headers. They come before the reply or the first item. */
  public List<Entry> headers() {
    return headers;
  }

  /** Returns the trailers. They come at the end of the call. */
  public List<Entry> trailers() {
    return trailers;
  }
}

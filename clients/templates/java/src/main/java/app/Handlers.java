package app;

import app.api.EchoReply;
import app.api.EchoRequest;
import app.api.@SERVICE@Server;
import cell.Call;
import cell.CellException;
import cell.Sender;
import cell.Status;
import java.util.concurrent.atomic.AtomicLong;

/** The methods of @ID@.proto. They run on many threads at once. */
final class Handlers implements @SERVICE@Server {
  private static final int COUNT_MAX = 1000;
  private static final int TEXT_MAX = 4096;

  private final AtomicLong replyCount = new AtomicLong();

  @Override
  public EchoReply echo(EchoRequest request, Call call) {
    return reply(request.getText().repeat(checkedCount(request)));
  }

  @Override
  public void echoMany(EchoRequest request, Sender<EchoReply> replies, Call call) {
    int count = checkedCount(request);
    for (int i = 0; i < count; i++) {
      replies.send(reply(request.getText())); // Waits while the client does not read.
    }
  }

  private EchoReply reply(String text) {
    return EchoReply.newBuilder().setText(text).setNumber(replyCount.incrementAndGet()).build();
  }

  private static int checkedCount(EchoRequest request) {
    int length = request.getText().length();
    long count = Integer.toUnsignedLong(request.getCount());
    if (length == 0) {
      throw new CellException(Status.INVALID_ARGUMENT, "there is no text to say");
    }
    if (length > TEXT_MAX) {
      throw new CellException(Status.INVALID_ARGUMENT, length + " characters, limit " + TEXT_MAX);
    }
    if (count > COUNT_MAX) {
      throw new CellException(Status.INVALID_ARGUMENT, count + " times, limit " + COUNT_MAX);
    }
    return Math.max((int) count, 1);
  }
}

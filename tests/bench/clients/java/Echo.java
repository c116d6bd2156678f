import cell.Call;
import cell.Server;
import cells.bench.BenchServer;
import cells.bench.Blob;
import cells.bench.Reply;
import cells.bench.Request;
import cells.bench.Stored;

/** The cell, and the handler that it shares with the gRPC server. */
final class Echo implements BenchServer {
  public static void main(String[] args) {
    new Server().add(BenchServer.bind(new Echo())).serve();
  }

  static Reply answer(Request request) {
    StringBuilder text = new StringBuilder(request.getText());
    for (int i = 0; i < 8; i++) {
      text.append((char) ('a' + (request.getNumber() >> 4 * i & 15)));
    }
    return Reply.newBuilder().setText(text.toString()).build();
  }

  @Override
  public Reply echo(Request request, Call call) {
    return answer(request);
  }

  @Override
  public Stored store(Blob request, Call call) {
    return Stored.newBuilder().setSizeBytes(request.getData().size()).build();
  }
}

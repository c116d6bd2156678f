import cell.CallOptions;
import cell.CellException;
import cell.Entry;
import cell.ReplyMetadata;
import cell.ServerStream;
import cell.Status;
import cell.Trace;
import cells.conformance.Command;
import cells.conformance.ConformanceClient;
import cells.conformance.NamedValue;
import cells.conformance.Report;
import cells.conformance.Request;
import cells.conformance.Requests;
import cells.conformance.Response;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The client of conformance.proto. With the argument "async", unary calls use futures. */
final class ConformanceCaller {
  private final ConformanceClient client;
  private final Command command;
  private final boolean async;
  private final CallOptions options;
  private final ReplyMetadata reply = new ReplyMetadata();
  private final Report.Builder report = Report.newBuilder();

  private record Started(CompletableFuture<Response> response, Runnable cancel) {}

  private ConformanceCaller(ConformanceClient client, Command command, boolean async) {
    this.client = client;
    this.command = command;
    this.async = async;
    this.options = options(command).withReply(reply);
  }

  public static void main(String[] args) throws IOException {
    boolean async = List.of(args).contains("async");
    Map<String, ConformanceClient> clients = new HashMap<>();
    ByteBuffer length = ByteBuffer.allocate(4).order(ByteOrder.LITTLE_ENDIAN);
    while (System.in.readNBytes(length.array(), 0, 4) == 4) {
      Command command = Command.parseFrom(System.in.readNBytes(length.getInt(0)));
      ConformanceClient client = clients.computeIfAbsent(command.getCell(), ConformanceClient::new);
      byte[] report = new ConformanceCaller(client, command, async).run().toByteArray();
      System.out.write(length.putInt(0, report.length).array());
      System.out.write(report);
      System.out.flush();
    }
  }

  private static CallOptions options(Command command) {
    CallOptions options = CallOptions.DEFAULT;
    if (command.getTimeoutMs() > 0) {
      options = options.withTimeout(Duration.ofMillis(command.getTimeoutMs()));
    }
    if (!command.getTrace().isEmpty()) {
      String hex = HexFormat.of().formatHex(command.getTrace().toByteArray());
      int flags = HexFormat.fromHexDigits(hex, 48, 50);
      options = options.withTrace(new Trace(hex.substring(0, 32), hex.substring(32, 48), flags));
    }
    if (!command.getIdempotencyKey().isEmpty()) {
      options = options.withIdempotencyKey(command.getIdempotencyKey());
    }
    Map<String, List<ByteString>> named = new HashMap<>();
    for (NamedValue each : command.getNamedValuesList()) {
      List<ByteString> values = named.computeIfAbsent(each.getName(), name -> new ArrayList<>());
      values.add(each.getValue());
      options = options.withValue(each.getName(), values.toArray(ByteString[]::new));
    }
    return options;
  }

  private Report run() {
    List<Request> requests = command.getRequestsList();
    try {
      switch (command.getRpc()) {
        case RPC_UNARY -> unary(client::unary, client::unaryAsync);
        case RPC_IDEMPOTENT -> unary(client::idempotent, client::idempotentAsync);
        case RPC_NOTIFY -> requests.forEach(request -> client.notify(request, options));
        case RPC_NOTIFY_ONE_WAY ->
            requests.forEach(request -> client.notifyOneWay(request, options));
        case RPC_DOWNLOAD -> download(requests);
        case RPC_UPLOAD -> upload(requests);
        case RPC_CONVERSE -> converse(requests);
        default -> throw new IllegalArgumentException("unknown rpc " + command.getRpcValue());
      }
    } catch (CellException e) {
      fail(e);
    } catch (CompletionException e) {
      fail((CellException) e.getCause());
    } catch (CancellationException _) {
      report.getStatusBuilder().setCode(Status.CANCELLED.code());
    }
    for (List<Entry> list : List.of(reply.headers(), reply.trailers())) {
      list.forEach(each -> report.addMetadataBuilder().setName(each.name()).setValue(each.value()));
    }
    return report.build();
  }

  private void unary(
      BiFunction<Request, CallOptions, Response> blocking,
      BiFunction<Request, CallOptions, CompletableFuture<Response>> withFuture) {
    List<Started> calls = new ArrayList<>();
    for (Request request : command.getRequestsList()) {
      if (async) {
        CompletableFuture<Response> future = withFuture.apply(request, options);
        calls.add(new Started(future, () -> future.cancel(false)));
      } else {
        calls.add(onThread(() -> blocking.apply(request, options)));
      }
    }
    meanwhile(() -> calls.forEach(call -> call.cancel().run()));
    calls.forEach(call -> add(call.response().join()));
  }

  private static Started onThread(Supplier<Response> call) {
    CompletableFuture<Response> future = new CompletableFuture<>();
    Thread thread = new Thread(() -> future.completeAsync(call, Runnable::run));
    thread.start();
    return new Started(future, thread::interrupt);
  }

  private void download(List<Request> requests) {
    Requests all = Requests.newBuilder().addAllRequests(requests).build();
    try (ServerStream<Response> stream = client.download(all, options)) {
      for (Response response : stream) {
        add(response);
        if (report.getResponsesCount() == 1) {
          meanwhile(stream::close);
        }
      }
    }
  }

  private void upload(List<Request> requests) {
    try (var stream = client.upload(options)) {
      while (report.getSent() < requests.size() && stream.send(requests.get(report.getSent()))) {
        report.setSent(report.getSent() + 1);
      }
      stream.finish().getResponsesList().forEach(this::add);
    }
  }

  private void converse(List<Request> requests) {
    try (var stream = client.converse(options)) {
      for (Request request : requests) {
        stream.send(request);
        add(stream.receive());
      }
      stream.closeSend();
      stream.forEach(this::add);
    }
  }

  private void meanwhile(Runnable cancel) {
    if (command.hasMeanwhile()) {
      client.unary(command.getMeanwhile());
    }
    if (command.getCancel()) {
      cancel.run();
    }
  }

  private void add(Response response) {
    report.addResponses(response);
    if (response.hasValues()) {
      report.addDescriptions(Description.of(response.getValues()));
    }
  }

  private void fail(CellException e) {
    report.getStatusBuilder().setCode(e.status().code()).setText(e.description());
    e.detail(cells.conformance.Status.getDefaultInstance()).ifPresent(report::setDetail);
  }
}

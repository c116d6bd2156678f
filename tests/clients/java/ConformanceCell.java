import cell.Call;
import cell.Caller;
import cell.CellException;
import cell.Entry;
import cell.Receiver;
import cell.Sender;
import cell.Server;
import cell.Status;
import cells.conformance.CallInfo;
import cells.conformance.ConformanceClient;
import cells.conformance.ConformanceServer;
import cells.conformance.Empty;
import cells.conformance.Request;
import cells.conformance.Requests;
import cells.conformance.Response;
import cells.conformance.Responses;
import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** The server of conformance.proto. */
final class ConformanceCell implements ConformanceServer {
  private final Server server = new Server();
  private final Map<String, Long> counters = new ConcurrentHashMap<>();
  private final Map<String, ConformanceClient> clients = new ConcurrentHashMap<>();

  public static void main(String[] args) {
    ConformanceCell handlers = new ConformanceCell();
    handlers.server.add(ConformanceServer.bind(handlers)).serve();
  }

  @Override
  public Response unary(Request request, Call call) {
    if (!request.getIncrement().isEmpty()) {
      counters.merge(request.getIncrement(), 1L, Long::sum);
    }
    if (!request.getWaitFor().isEmpty()) {
      waitFor(request.getWaitFor(), call);
    }
    if (request.getWaitForDrain()) {
      CompletableFuture<Void> draining = new CompletableFuture<>();
      call.onDrain(() -> draining.complete(null));
      draining.join();
    }
    if (request.hasHealth()) {
      server.setHealth(request.getHealth());
    }
    if (request.getMirror()) {
      for (Entry each : call.values()) {
        call.addHeader(each.name(), each.value());
        call.addTrailer("t-" + each.name(), each.value());
      }
    }
    if (request.hasFail()) {
      Status status = Status.forCode(request.getFail().getCode());
      throw new CellException(status, request.getFail().getText()).withDetail(request.getFail());
    }
    if (!request.getCrash().isEmpty()) {
      throw new IllegalStateException(request.getCrash());
    }
    if (request.hasForward()) {
      return clients
          .computeIfAbsent(request.getForward().getCell(), ConformanceClient::new)
          .unary(request.getForward().getRequest());
    }
    return respond(request, call);
  }

  @Override
  public Response idempotent(Request request, Call call) {
    return unary(request, call);
  }

  @Override
  public Empty notify(Request request, Call call) {
    unary(request, call);
    return Empty.getDefaultInstance();
  }

  @Override
  public void download(Requests requests, Sender<Response> replies, Call call) {
    requests.getRequestsList().forEach(request -> replies.send(unary(request, call)));
  }

  @Override
  public Responses upload(Receiver<Request> requests, Call call) {
    Responses.Builder all = Responses.newBuilder();
    converse(requests, all::addResponses, call);
    return all.build();
  }

  @Override
  public void converse(Receiver<Request> requests, Sender<Response> replies, Call call) {
    requests.forEach(request -> replies.send(unary(request, call)));
  }

  private void waitFor(String counter, Call call) {
    try {
      while (!counters.containsKey(counter)) {
        call.sleep(Duration.ofMillis(5));
      }
    } catch (CellException cancelled) {
      counters.merge(counter + ".cancelled", 1L, Long::sum);
      throw cancelled;
    }
  }

  private Response respond(Request request, Call call) {
    Response.Builder response =
        Response.newBuilder()
            .setCount(counters.getOrDefault(request.getRead(), 0L))
            .setPadding(ByteString.copyFrom(new byte[request.getPaddingBytes()]))
            .setInfo(info(call));
    if (request.hasValues()) {
      response.setValues(request.getValues()).setDescription(Description.of(request.getValues()));
    }
    return response.build();
  }

  private static CallInfo info(Call call) {
    Caller caller = call.caller();
    CallInfo.Builder info =
        CallInfo.newBuilder()
            .setCell(caller.cell())
            .setNode(caller.node())
            .setInstance(caller.instance())
            .setUid((int) caller.uid())
            .setOutside(caller.outside())
            .setOwner(caller.owner());
    call.timeLeft().map(Duration::toMillis).ifPresent(info::setTimeoutMs);
    call.trace()
        .map(trace -> "%s%s%02x".formatted(trace.traceId(), trace.spanId(), trace.flags()))
        .map(ByteString::fromHex)
        .ifPresent(info::setTrace);
    call.idempotencyKey().ifPresent(info::setIdempotencyKey);
    call.principal().ifPresent(info::setPrincipal);
    call.value("tenant").ifPresent(info::setTenant);
    return info.build();
  }
}

package cell;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Serves a cell's methods under cell-host(8). Handlers run on many threads at once. */
public final class Server {
  private final List<Service> services = new ArrayList<>();
  private final List<ServerInterceptor> interceptors = new ArrayList<>();
  private final Ops ops = new Ops();
  private Executor executor;

  /** Creates a server without services. */
  public Server() {}

  /** Adds a service, before {@link #serve}. */
  public Server add(Service service) {
    services.add(Objects.requireNonNull(service, "service"));
    return this;
  }

  /** Adds an interceptor for all services, before {@link #serve}. The first is the outermost. */
  public Server intercept(ServerInterceptor interceptor) {
    interceptors.add(Objects.requireNonNull(interceptor, "interceptor"));
    return this;
  }

  /**
   * Runs handlers on this executor, such as one of virtual threads. The default is a pool that fits
   * the manifest's {@code tasks}. The executor must neither block nor use the submitting thread. A
   * call that it rejects fails with {@link Status#RESOURCE_EXHAUSTED}.
   */
  public Server executor(Executor executor) {
    this.executor = Objects.requireNonNull(executor, "executor");
    return this;
  }

  /** Passes a new log level, such as "debug", to the listener instead of java.util.logging. */
  public Server onLogLevel(Consumer<String> listener) {
    ops.logLevelListener = Objects.requireNonNull(listener, "listener");
    return this;
  }

  /** Says why the cell cannot work now. An empty reason means healthy. Any thread may call it. */
  public void setHealth(String reason) {
    ops.healthReason = Objects.requireNonNull(reason, "reason");
  }

  /**
   * Serves until the node stops the cell or the thread is interrupted. Then cancels the remaining
   * calls, and gives their handlers a second to return.
   *
   * @throws CellException if the program does not run as a cell, or the host breaks the protocol
   * @throws IllegalArgumentException if two methods have the same name or hash
   */
  public void serve() {
    String socket = System.getenv("CELL_HOST_SOCKET");
    if (socket == null || socket.isEmpty()) {
      throw new CellException(
          Status.FAILED_PRECONDITION,
          "CELL_HOST_SOCKET is not set. This program is a cell: put `language = java` into its"
              + " manifest and start it with `cell run`.");
    }
    ops.setLogLevel(System.getenv().getOrDefault("CELL_LOG", ""));
    TraceFormatter.install();
    HostTable.declare();
    serve(Path.of(socket), Threads.HANDLERS_MAX);
  }

  /**
   * Serves, and runs the action on this thread once the cell is ready. The cell needs no services,
   * and ends with the action. A drain interrupts the thread, and waits until the action returns.
   */
  public <E extends Exception> void work(Host.Action<E> action) throws E {
    new Work().run(this, action);
  }

  void serve(Path socket, int threadsMax) {
    Map<Long, Service.Route> routes = routes();
    // A stream may hold its thread for days, so a quarter of the pool is kept for unary calls.
    Scheduler scheduler =
        executor == null
            ? new Scheduler(new Workers("cell-handler", threadsMax), threadsMax * 3 / 4)
            : new Scheduler(executor, Integer.MAX_VALUE);
    new ServerConnection(routes, scheduler).serve(socket);
  }

  private Map<Long, Service.Route> routes() {
    List<Service.Route> all = new ArrayList<>(ops.service(List.copyOf(services)).routes(List.of()));
    services.forEach(service -> all.addAll(service.routes(interceptors)));
    Map<Long, Service.Route> routes = new HashMap<>();
    for (Service.Route route : all) {
      Method<?, ?> method = route.method();
      Service.Route other = routes.put(Service.Route.key(method.channel, method.hash), route);
      if (other != null) {
        throw new IllegalArgumentException(
            method + " and " + other.method() + " have the same hash");
      }
    }
    return routes;
  }
}

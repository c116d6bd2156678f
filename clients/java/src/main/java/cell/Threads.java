package cell;

import java.util.concurrent.Executor;

/** Shares out the threads that a cell may have: {@code tasks} in its manifest. */
final class Threads {
  /** For the JVM's own threads, cell-host, the event loop, the timer and a few of the program's. */
  private static final int RESERVED = 20 + 3 * Runtime.getRuntime().availableProcessors();

  private static final int TASKS_WITHOUT_LIMIT = 4096;
  private static final int AVAILABLE = Math.max(tasks() - RESERVED, 4);
  private static final int CALLBACKS_MAX = Math.max(AVAILABLE / 8, 2);

  static final int HANDLERS_MAX = AVAILABLE - CALLBACKS_MAX;

  /** Completes futures. It is apart from the handlers' pool, because handlers wait for futures. */
  static final Executor CALLBACKS = new Workers("cell-callback", CALLBACKS_MAX);

  private Threads() {}

  static Thread daemon(String name, Runnable task) {
    Thread thread = new Thread(null, task, name, 0, false);
    thread.setDaemon(true);
    return thread;
  }

  static void logUncaught(String where, Throwable thrown) {
    System.getLogger("cell").log(System.Logger.Level.ERROR, where + " failed", thrown);
  }

  private static int tasks() {
    String limit = System.getenv("CELL_TASKS_MAX");
    return limit != null && limit.matches("[1-9][0-9]{0,8}")
        ? Integer.parseInt(limit)
        : TASKS_WITHOUT_LIMIT;
  }
}

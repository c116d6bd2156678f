package cell;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Runs the action of {@link Server#work} on this thread, and the server on another. */
final class Work {
  private final ClientCall news = Step.open("Work");
  private final Thread worker = Thread.currentThread();
  private boolean hasReturned;
  private volatile boolean isDraining;

  <E extends Exception> void run(Server server, Host.Action<E> action) throws E {
    var served =
        CompletableFuture.runAsync(
            server::serve, task -> Threads.daemon("cell-server", task).start());
    served.whenComplete((nothing, thrown) -> news.cancel());
    try {
      if (awaitNews()) {
        Threads.daemon("cell-drain", this::awaitDrain).start();
        perform(action);
        stop();
      }
    } finally {
      news.cancel();
    }
    try {
      served.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private <E extends Exception> void perform(Host.Action<E> action) throws E {
    try {
      action.run();
    } catch (Exception e) {
      boolean isCancel = e instanceof InterruptedException || Block.statusOf(e) == Status.CANCELLED;
      if (!isDraining || !isCancel) {
        throw e;
      }
    } finally {
      synchronized (this) {
        hasReturned = true;
        Thread.interrupted();
      }
    }
  }

  /** Makes the host drain, so the services finish their calls. */
  private static void stop() {
    try {
      new Step(Step.Op.STOP).runAlone();
    } catch (CellException e) {
      // The host has ended already.
    }
  }

  /** Returns false if the cell has ended. */
  private boolean awaitNews() {
    try {
      Step.receive(news);
      return true;
    } catch (CellException e) {
      return false;
    }
  }

  private void awaitDrain() {
    awaitNews();
    synchronized (this) {
      isDraining = true;
      if (!hasReturned) {
        worker.interrupt();
      }
    }
  }
}

package cell;

import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/**
 * One timer for many deadlines. It rings at the earliest; the action then looks at all calls and
 * sets it again. So the deadline of a typical call costs one comparison. The owner's lock guards
 * it.
 */
final class Alarm {
  private static final long DELAY_MIN_NANOS = 1_000_000;
  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, task -> Threads.daemon("cell-timer", task));

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    // Later, other threads may have used up the cell's limit.
    TIMER.prestartCoreThread();
  }

  private final Lock lock;
  private final Runnable action;
  private long due = Clock.NEVER;
  private ScheduledFuture<?> scheduled;

  Alarm(Lock lock, Runnable action) {
    this.lock = lock;
    this.action = action;
  }

  void ringBy(long time) {
    if (time < due) {
      clear();
      long delay = Math.max(time - Clock.now(), DELAY_MIN_NANOS);
      scheduled = TIMER.schedule(this::ring, delay, TimeUnit.NANOSECONDS);
      due = time;
    }
  }

  void clear() {
    if (scheduled != null) {
      scheduled.cancel(false);
    }
    due = Clock.NEVER;
  }

  private void ring() {
    lock.lock();
    try {
      clear();
      action.run();
    } finally {
      lock.unlock();
    }
  }
}

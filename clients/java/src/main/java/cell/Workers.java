package cell;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A thread pool that grows to its limit before it lets a task wait for a slow one.
 *
 * <p>It wakes one thread at a time, which wakes the next only if tasks remain. A burst of quick
 * tasks thus runs on a few threads. ThreadPoolExecutor would wake or start a thread for each.
 */
final class Workers implements Executor {
  private static final long IDLE_SECONDS = 30;

  private final String name;
  private final int threadsMax;
  private final Lock lock = new ReentrantLock();
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final Deque<Worker> idle = new ArrayDeque<>();
  private Worker waking;
  private int threads = 1;

  /** Starts one thread. The last thread never ends, so every task runs. */
  Workers(String name, int threadsMax) {
    this.name = name;
    this.threadsMax = threadsMax;
    Threads.daemon(name, new Worker()).start();
  }

  @Override
  public void execute(Runnable task) {
    lock.lock();
    try {
      tasks.add(task);
      wakeOne();
    } finally {
      lock.unlock();
    }
  }

  private void wakeOne() {
    if (waking != null || tasks.isEmpty()) {
      return;
    }
    waking = idle.pollFirst();
    if (waking != null) {
      waking.woken.signal();
    } else if (threads < threadsMax) {
      grow();
    }
  }

  private void grow() {
    try {
      waking = new Worker();
      Threads.daemon(name, waking).start();
      threads++;
    } catch (OutOfMemoryError refused) {
      // The JVM has logged that the system allows no more threads. The task waits for one of ours.
      waking = null;
    }
  }

  private final class Worker implements Runnable {
    private final Condition woken = lock.newCondition();

    @Override
    public void run() {
      while (runNext()) {
        Thread.interrupted(); // An interrupt must not reach the next task.
      }
    }

    private boolean runNext() {
      Runnable task = take();
      if (task == null) {
        return false;
      }
      try {
        task.run();
      } catch (Throwable thrown) {
        Threads.logUncaught(name, thrown);
      }
      return true;
    }

    /** Returns the next task, or null if this thread should end. */
    private Runnable take() {
      lock.lock();
      try {
        do {
          if (waking == this) {
            waking = null;
          }
          Runnable task = tasks.poll();
          if (task != null) {
            wakeOne();
            return task;
          }
        } while (sleep() || threads == 1);
        threads--;
        return null;
      } finally {
        lock.unlock();
      }
    }

    /** Returns whether the thread was woken for a task. */
    private boolean sleep() {
      idle.addFirst(this);
      try {
        woken.await(IDLE_SECONDS, TimeUnit.SECONDS);
      } catch (InterruptedException late) {
        // The interrupt was meant for a task that has ended.
      }
      if (waking == this) {
        return true;
      }
      idle.removeLastOccurrence(this);
      return false;
    }
  }
}

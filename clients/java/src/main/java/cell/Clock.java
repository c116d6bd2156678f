package cell;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Monotonic nanoseconds. They start near 0 and never wrap, so deadlines compare as numbers. */
final class Clock {
  static final long NEVER = Long.MAX_VALUE;
  private static final long ORIGIN = System.nanoTime();

  private Clock() {}

  static long now() {
    return System.nanoTime() - ORIGIN;
  }

  static long after(Duration duration) {
    return after(TimeUnit.NANOSECONDS.convert(duration));
  }

  static long after(long nanos) {
    long now = now();
    return nanos >= NEVER - now ? NEVER : now + Math.max(nanos, 0);
  }
}

package cell;

import java.util.Optional;
import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** The default format of java.util.logging, with the trace id on each line of a handler. */
final class TraceFormatter extends SimpleFormatter {
  /** Leaves alone the handlers and formatters that the program has chosen. */
  static void install() {
    for (Handler handler : Logger.getLogger("").getHandlers()) {
      if (handler instanceof ConsoleHandler
          && handler.getFormatter().getClass() == SimpleFormatter.class) {
        handler.setFormatter(new TraceFormatter());
      }
    }
  }

  @Override
  public String format(LogRecord record) {
    String text = super.format(record);
    return Optional.ofNullable(ServerCall.current())
        .flatMap(ServerCall::trace)
        .map(trace -> text.replace("\n", " trace=" + trace.traceId() + "\n"))
        .orElse(text);
  }
}

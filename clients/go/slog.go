//go:build go1.22

package cell

import (
	"context"
	"encoding/hex"
	"log/slog"
)

// Log returns the default logger of log/slog. If ctx has a trace, each line carries
// its id, and "cell logs --trace" finds the line.
func Log(ctx context.Context) *slog.Logger {
	if trace, ok := TraceFrom(ctx); ok {
		return slog.With("trace", hex.EncodeToString(trace.TraceID[:]))
	}
	return slog.Default()
}

var slogLevels = map[string]slog.Level{
	"err":   slog.LevelError,
	"warn":  slog.LevelWarn,
	"info":  slog.LevelInfo,
	"debug": slog.LevelDebug,
}

func init() {
	initial := slog.Default()
	OnLogLevel(func(name string) {
		// After slog.SetDefault, SetLogLoggerLevel has another meaning.
		if level, ok := slogLevels[name]; ok && slog.Default() == initial {
			slog.SetLogLoggerLevel(level)
		}
	})
}

//go:build go1.22

package cell

import "log/slog"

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

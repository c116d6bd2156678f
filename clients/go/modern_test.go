//go:build go1.23

package cell

import (
	"context"
	"log"
	"log/slog"
	"strings"
	"testing"
)

func TestRangeYieldsItemsAndThenTheError(t *testing.T) {
	s, p := startDownload(mockCell(t))
	p.send(item("a"), item("b"), frame{kind: kindEnd, id: 1, code: 99})
	var got []string
	for m, err := range s.All() {
		got = append(got, m.GetValue()+CodeOf(err).String())
	}
	wantEqual(t, got, []string{"aOK", "bOK", "UNKNOWN"})
}

func TestBreakCancelsTheCall(t *testing.T) {
	s, p := startDownload(mockCell(t))
	p.send(item("a"))
	for range s.All() {
		break
	}
	p.expect(kindCancel, 1)
}

func TestLogLevelReachesSlog(t *testing.T) {
	p, _ := mockHost(t)
	p.ops(1, "SetLogLevel", encoded("debug"))
	wantEqual(t, slog.SetLogLoggerLevel(slog.LevelInfo), slog.LevelDebug)
}

func TestLogAddsTheTraceID(t *testing.T) {
	var out strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&out)
	Log(context.Background()).Error("plain")
	wantEqual(t, strings.Contains(out.String(), "trace="), false)
	Log(WithTrace(context.Background(), Trace{TraceID: [16]byte{0xab}})).Error("traced")
	wantEqual(t, strings.HasSuffix(out.String(), "traced trace=ab"+strings.Repeat("0", 30)+"\n"), true)
}

//go:build go1.23

package cell

import (
	"log/slog"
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

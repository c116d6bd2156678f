// Writes histories of overlapping calls, with what gobreaker made of each step, to $HISTORIES.
// judge.c has the format. The package synctest gives gobreaker a virtual clock.
package histories

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand"
	"os"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sony/gobreaker/v2"
)

const steps = 300

// In the order of enum verdict.
var verdicts = []error{nil, errors.New("failure"), errors.New("cancelled")}

type call struct {
	id    int
	began time.Time
	end   func(error)
}

func history(out *bufio.Writer, random *rand.Rand) {
	failures, probes, openMs := 1+random.Intn(6), 1+random.Intn(4), 5+random.Intn(40)
	open, failing := time.Duration(openMs)*time.Millisecond, 10+random.Intn(60)
	breaker := gobreaker.NewTwoStepCircuitBreaker[any](gobreaker.Settings{
		MaxRequests: uint32(probes),
		Timeout:     open,
		ReadyToTrip: func(c gobreaker.Counts) bool { return int(c.ConsecutiveFailures) >= failures },
		IsExcluded:  func(err error) bool { return err == verdicts[2] },
	})
	var running []call
	say := func(what string, a, b int) { fmt.Fprintln(out, what, a, b, breaker.State()) }

	fmt.Fprintln(out, "new", failures, probes, openMs)
	for id := range steps {
		// Only Cell's breaker replaces a probe that hangs, so no call begins beside such a one.
		hangs := len(running) > 0 && time.Since(running[0].began) > open &&
			breaker.State() == gobreaker.StateHalfOpen
		switch choice := random.Intn(10); {
		case choice < 2:
			ms := []int{1, openMs / 2, openMs, openMs + 1}[random.Intn(4)]
			time.Sleep(time.Duration(ms) * time.Millisecond)
			say("wait", ms, 0)
		case len(running) == 0 || (choice < 6 && !hangs):
			admitted := 0
			if end, err := breaker.Allow(); err == nil {
				running, admitted = append(running, call{id, time.Now(), end}), 1
			}
			say("begin", id, admitted)
		default:
			i, verdict := random.Intn(len(running)), 0
			if percent := random.Intn(100); percent < failing {
				verdict = 1
			} else if percent >= 92 {
				verdict = 2
			}
			running[i].end(verdicts[verdict])
			say("end", running[i].id, verdict)
			running = append(running[:i], running[i+1:]...)
		}
	}
}

func TestWrite(t *testing.T) {
	n, err := strconv.Atoi(os.Getenv("N_HISTORIES"))
	file, err2 := os.Create(os.Getenv("HISTORIES"))
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	out := bufio.NewWriter(file)
	synctest.Test(t, func(*testing.T) {
		for seed := range n {
			history(out, rand.New(rand.NewSource(int64(seed))))
		}
	})
	if err := errors.Join(out.Flush(), file.Close()); err != nil {
		t.Fatal(err)
	}
}

package cell

import (
	"runtime"
	"testing"
)

func TestWorkersNeverWaitForEachOtherAndFewStay(t *testing.T) {
	var w workers
	started, gate := make(chan bool), make(chan bool)
	for i := 0; i < 2*idleWorkersMax; i++ {
		w.start(func() { started <- true; <-gate })
		<-started
	}
	close(gate)
	for w.idle.Load() != idleWorkersMax {
		runtime.Gosched()
	}
	w.stop()
	for w.idle.Load() != 0 {
		runtime.Gosched()
	}
}

package cell

import "sync/atomic"

const idleWorkersMax = 64

// Workers are goroutines that run one task after the other. A new goroutine would have to
// grow its stack first, which costs more than most handlers. The owner's lock guards start and stop.
type workers struct {
	tasks chan func()
	idle  atomic.Int32
}

// start runs task on a goroutine that does nothing else meanwhile. It never waits.
func (w *workers) start(task func()) {
	if w.tasks == nil {
		w.tasks = make(chan func())
	}
	select {
	case w.tasks <- task:
	default:
		go w.work(task)
	}
}

func (w *workers) work(task func()) {
	for task != nil {
		task()
		if task = nil; w.idle.Add(1) <= idleWorkersMax {
			task = <-w.tasks
		}
		w.idle.Add(-1)
	}
}

// stop ends each worker once it is idle. No start may follow.
func (w *workers) stop() {
	if w.tasks != nil {
		close(w.tasks)
	}
}

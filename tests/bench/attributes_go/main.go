// The peers of ../attributes.sh in Go: each does what an attribute does to a function.
//
// usage: attributes-go CALLS. Prints a line for each peer: its name, the ns of a call, and 0 for
// the CPU time of other threads.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
)

// As in attributes_cost.c.
const (
	burst = 2000
	pause = 2 * time.Millisecond
)

var errRefused = errors.New("refused")

//go:noinline
func work(out *string) error {
	*out = "green tea"
	return nil
}

func outcome(err error) int {
	if err != nil {
		return 1
	}
	return 0
}

func limited(limiter *rate.Limiter) func(*string) error {
	return func(out *string) error {
		if !limiter.Allow() {
			return errRefused
		}
		return work(out)
	}
}

// Its limiter allows nothing more, and that is no failure here.
func refused(limiter *rate.Limiter) func(*string) error {
	limiter.Allow()
	return func(*string) error {
		if limiter.Allow() {
			return errors.New("not refused")
		}
		return nil
	}
}

// The series are looked up once, which is the client's fastest way.
func counted() func(*string) error {
	all := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "calls_total"}, []string{"outcome"})
	series := [2]prometheus.Counter{all.WithLabelValues("ok"), all.WithLabelValues("error")}
	return func(out *string) error {
		err := work(out)
		series[outcome(err)].Inc()
		return err
	}
}

func observed() func(*string) error {
	all := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "call_seconds",
		Buckets: []float64{0.00001, 0.000025, 0.00005, 0.0001, 0.00025, 0.0005, 0.001, 0.0025,
			0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10},
	}, []string{"outcome"})
	series := [2]prometheus.Observer{all.WithLabelValues("ok"), all.WithLabelValues("error")}
	return func(out *string) error {
		start := time.Now()
		err := work(out)
		series[outcome(err)].Observe(time.Since(start).Seconds())
		return err
	}
}

func measure(name string, calls int, function func(*string) error) {
	var spent time.Duration
	var out string
	for done := 0; done < calls; done += burst {
		n := min(burst, calls-done)
		start := time.Now()
		for range n {
			if err := function(&out); err != nil {
				log.Fatalf("%s: %v", name, err)
			}
		}
		spent += time.Since(start)
		time.Sleep(pause)
	}
	fmt.Printf("%s\t%.1f\t0\n", name, float64(spent.Nanoseconds())/float64(calls))
}

func main() {
	calls, err := strconv.Atoi(os.Args[len(os.Args)-1])
	if err != nil || calls < 1 {
		log.Fatal("usage: attributes-go CALLS")
	}
	measure("x/time/rate", calls, limited(rate.NewLimiter(1e9, 1e9)))
	measure("x/time/rate, refused", calls, refused(rate.NewLimiter(rate.Every(24*time.Hour), 1)))
	measure("Prometheus' counter", calls, counted())
	measure("Prometheus' histogram", calls, observed())
}

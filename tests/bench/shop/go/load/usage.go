package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Counters by the name of the program, and by their own name.
type usage map[string]map[string]float64

// read returns nothing for a process that has ended meanwhile.
func read(path ...string) string {
	text, _ := os.ReadFile(filepath.Join(path...))
	return string(text)
}

// field returns the number behind a label.
func field(text, label string) float64 {
	var number float64
	_, rest, _ := strings.Cut(text, "\n"+label)
	_, _ = fmt.Sscan(rest, &number)
	return number
}

// word returns the number at an index of the text.
func word(text string, index int) float64 {
	words := strings.Fields(text)
	if index >= len(words) {
		return 0
	}
	number, _ := strconv.ParseFloat(words[index], 64)
	return number
}

// cpuMs includes the threads that have ended, and the children that were waited for.
func cpuMs(pid string) float64 {
	const msPerTick, schedClock = 10, 2
	var own unix.Timespec
	number, _ := strconv.Atoi(pid)
	// This is the clock that clock_getcpuclockid(3) gives.
	_ = unix.ClockGettime(int32(^number<<3|schedClock), &own)
	_, stat, _ := strings.Cut(read("/proc", pid, "stat"), ") ")
	return float64(own.Nano())/1e6 + (word(stat, 13)+word(stat, 14))*msPerTick
}

func (u usage) add(pid string) {
	name := strings.ReplaceAll(strings.TrimSpace(read("/proc", pid, "comm")), " ", "_")
	if u[name] == nil {
		u[name] = map[string]float64{}
	}
	u[name]["cpu_ms"] += cpuMs(pid)
	u[name]["memory_mib"] += field(read("/proc", pid, "smaps_rollup"), "Pss:") / 1024
	threads, _ := filepath.Glob("/proc/" + pid + "/task/*")
	for _, thread := range threads {
		u[name]["switches"] += word(read(thread, "schedstat"), 2)
		for child := range strings.FieldsSeq(read(thread, "children")) {
			u.add(child)
		}
	}
}

func usageRead(pids []string) usage {
	u := usage{}
	for _, pid := range pids {
		u.add(pid)
	}
	return u
}

func usagePrint(before, after usage) {
	sums := map[string]float64{}
	for name, counters := range after {
		for counter, value := range counters {
			if counter != "memory_mib" {
				value -= before[name][counter]
			}
			sums[counter] += value
			if *byName {
				fmt.Printf("%s:%s %.3f\n", counter, name, value)
			}
		}
	}
	// A parent inherits the CPU time when it waits for its child.
	for name, counters := range before {
		if after[name] == nil {
			sums["cpu_ms"] -= counters["cpu_ms"]
		}
	}
	for counter, value := range sums {
		fmt.Printf("%s %.3f\n", counter, value)
	}
}

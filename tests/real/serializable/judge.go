// The judge reads the transactions of lists.c from its standard input, and ends with 0 if they
// are strictly serializable. That is linearizability with a whole transaction as one operation.
// Rounds share no list, so Porcupine checks each round by itself.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	nodes, lists = 3, 6
	roundTimeout = time.Minute
)

// A step has seen one list (get, append), all lists of its table (cursor, query), or the number
// of lists of odd length (count). An append and an insert add the transaction's id. An insert
// sees nothing, and needs an empty list.
type step struct {
	Op, Table string
	List      int
	Saw       string
}

func (s step) writes() bool { return s.Op == "append" || s.Op == "insert" }

type transaction struct {
	ID, Round, Node int
	Call, Return    int64
	Status          string
	Steps           []step
}

func (t transaction) kind() string {
	writes := slices.ContainsFunc(t.Steps, step.writes)
	switch t.Status {
	case "OK":
		if writes {
			return "committed"
		}
		return "read-only"
	case "OUT_OF_RANGE":
		return "refused"
	case "ALREADY_EXISTS":
		return "duplicate"
	case "ABORTED":
		return "failed"
	case "UNAVAILABLE", "DEADLINE_EXCEEDED":
		if writes {
			return "unknown"
		}
		return "failed"
	}
	log.Fatalf("no fault explains the status of %+v", t)
	return ""
}

// A list has a space before each item.
type table [lists]string

func (t *table) read(s step) string {
	all, odd := "", 0
	switch s.Op {
	case "get", "append":
		return t[s.List]
	case "count":
		for _, list := range t {
			odd += strings.Count(list, " ") % 2
		}
		return strconv.Itoa(odd)
	case "cursor", "query":
		for i, list := range t {
			if list != "" {
				all += fmt.Sprintf("%d:%s;", i, list)
			}
		}
	}
	return all
}

type state struct {
	raft, sharded table
	local         [nodes]table
}

func (s *state) table(name string, node int) *table {
	switch name {
	case "raft":
		return &s.raft
	case "sharded":
		return &s.sharded
	}
	return &s.local[node-1]
}

func apply(before, input, _ any) (bool, any) {
	after, t := before.(state), input.(transaction)
	kind := t.kind()
	for _, s := range t.Steps {
		table := after.table(s.Table, t.Node)
		if kind != "unknown" && table.read(s) != s.Saw {
			return false, before
		}
		if s.Op == "insert" && table[s.List] != "" {
			return kind == "duplicate", before
		}
		if s.writes() {
			table[s.List] += " " + strconv.Itoa(t.ID)
		}
	}
	if kind == "refused" {
		return true, before
	}
	return kind != "duplicate", after
}

var model = porcupine.Model{Init: func() any { return state{} }, Step: apply}

func wasSeen(id int, round []transaction) bool {
	item := " " + strconv.Itoa(id)
	for _, t := range round {
		for _, s := range t.Steps {
			if strings.Contains(s.Saw+" ", item+" ") || strings.Contains(s.Saw, item+";") {
				return true
			}
		}
	}
	return false
}

// operations leaves out what has written nothing and got no answer. If such a transaction has
// had an effect all the same, no order explains the reads.
//
// The history ends with reads of all lists. So a transaction with an unknown outcome has
// committed exactly if a read shows its id. It may have done so at any time after its call.
func operations(round []transaction) (all []porcupine.Operation) {
	for _, t := range round {
		kind := t.kind()
		if kind == "failed" || kind == "unknown" && !wasSeen(t.ID, round) {
			continue
		}
		if kind == "unknown" {
			t.Return = math.MaxInt64
		}
		all = append(all, porcupine.Operation{Input: t, Call: t.Call, Return: t.Return})
	}
	return all
}

// explain prints the first transaction to return that the longest valid order lacks.
func explain(all []porcupine.Operation) {
	_, info := porcupine.CheckOperationsVerbose(model, all, roundTimeout)
	var longest []int
	for _, order := range info.PartialLinearizations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	first := porcupine.Operation{Return: math.MaxInt64}
	for i, operation := range all {
		if !slices.Contains(longest, i) && operation.Return <= first.Return {
			first = operation
		}
	}
	fmt.Printf("no order explains %+v\n", first.Input)
}

func printCounts(title string, counts map[string]int) {
	fmt.Print(title, ":")
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		fmt.Printf(" %s=%d", name, counts[name])
	}
	fmt.Println()
}

func main() {
	rounds := map[int][]transaction{}
	kinds, steps, verdicts := map[string]int{}, map[string]int{}, map[string]int{}
	for decoder := json.NewDecoder(os.Stdin); ; {
		var t transaction
		if err := decoder.Decode(&t); err == io.EOF {
			break
		} else if err != nil {
			log.Fatal(err)
		}
		rounds[t.Round] = append(rounds[t.Round], t)
		kinds[t.kind()]++
	}
	for _, number := range slices.Sorted(maps.Keys(rounds)) {
		all := operations(rounds[number])
		for _, operation := range all {
			for _, s := range operation.Input.(transaction).Steps {
				steps[s.Table+"/"+s.Op]++
			}
		}
		verdict := porcupine.CheckOperationsTimeout(model, all, roundTimeout)
		verdicts[string(verdict)]++
		if verdict == porcupine.Unknown {
			fmt.Printf("round %d has no verdict after %v\n", number, roundTimeout)
		} else if verdict == porcupine.Illegal && verdicts[string(verdict)] <= 10 {
			explain(all)
		}
	}
	printCounts("transactions", kinds)
	printCounts("steps", steps)
	printCounts("rounds", verdicts)
	if len(rounds) == 0 || verdicts[string(porcupine.Ok)] != len(rounds) {
		os.Exit(1)
	}
}

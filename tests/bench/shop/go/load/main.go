// Buys from a shop, takes its receipts by SMTP, and prints what that has cost its processes.
// With a command after its flags, it runs that and buys nothing.
// Each line of the output is a name and a number. See ../../../shop.sh.
package main

import (
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	random "math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// No further checkout begins while so many lack their receipts.
	unfinishedMax = 512
	// After the last receipt, a shop gets this time for its audit trail and its counts.
	settleTime = 2 * time.Second
	patience   = time.Minute
)

var (
	doors     = flag.String("doors", "", "the servers' URLs, with spaces between them")
	users     = flag.String("users", "", "a file with a customer and a key on each line")
	nProducts = flag.Int("products", 0, "the products are p1, p2 and so on, for 450 cents")
	smtpAt    = flag.String("smtp", "", "the address at which the receipts arrive")
	pids      = flag.String("pids", "", "measure these processes, and their descendants")
	duration  = flag.Duration("for", 0, "how long to buy, or to stay idle")
	rate      = flag.Int("rate", 0, "checkouts a second")
	isFull    = flag.Bool("full", false, "every customer buys without a pause")
	most      = flag.Int64("most", math.MaxInt64, "end a full load after so many checkouts")
	byName    = flag.Bool("names", false, "also print the cost of each program")
)

type customer struct{ id, key string }

type load struct {
	client     http.Client
	doors      []string
	customers  []customer
	unfinished chan struct{}
	all        sync.WaitGroup

	mutex             sync.Mutex
	began             map[string]time.Time // of the orders without a receipt
	answers, receipts []time.Duration
	repeats           int
}

// buy sends one checkout. Its times count from when it was due.
func (l *load) buy(number int, due time.Time) {
	buyer, id := l.customers[number%len(l.customers)], rand.Text()[:12]
	first := random.IntN(*nProducts)
	second := (first + 1 + random.IntN(*nProducts-1)) % *nProducts
	cart := fmt.Sprintf(`{"customer": %q, "id": %q, "address": "7 Teapot Lane, Leafton",
		"method": "pm_card_visa", "items": [{"product": "p%d", "cents": 450, "pieces": 2},
		{"product": "p%d", "cents": 450, "pieces": 1}]}`, buyer.id, id, first+1, second+1)
	request, err := http.NewRequest("POST", l.doors[number%len(l.doors)]+"/api/checkout", strings.NewReader(cart))
	check(err)
	request.Header.Set("Authorization", "Bearer "+buyer.key)
	request.Header.Set("Content-Type", "application/json")

	l.all.Add(1)
	l.mutex.Lock()
	l.began[id] = due
	l.mutex.Unlock()
	response, err := l.client.Do(request)
	check(err)
	body, err := io.ReadAll(response.Body)
	check(errors.Join(err, response.Body.Close()))
	if response.StatusCode/100 != 2 {
		log.Fatalf("a checkout got %s: %s", response.Status, body)
	}
	l.mutex.Lock()
	l.answers = append(l.answers, time.Since(due))
	l.mutex.Unlock()
}

func (l *load) onReceipt(id string) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	began, ok := l.began[id]
	if !ok {
		l.repeats++
		return
	}
	delete(l.began, id)
	l.receipts = append(l.receipts, time.Since(began))
	<-l.unfinished
	l.all.Done()
}

func (l *load) buyPaced(start time.Time) {
	for number := range int(duration.Seconds() * float64(*rate)) {
		time.Sleep(time.Until(start.Add(time.Duration(number) * time.Second / time.Duration(*rate))))
		due := time.Now()
		l.unfinished <- struct{}{}
		l.all.Go(func() { l.buy(number, due) })
	}
}

func (l *load) buyFull(start time.Time) {
	var begun atomic.Int64
	for number := range l.customers {
		l.all.Go(func() {
			for time.Since(start) < *duration && begun.Add(1) <= *most {
				l.unfinished <- struct{}{}
				l.buy(number, time.Now())
			}
		})
	}
}

func printTimes(name string, times []time.Duration) {
	slices.Sort(times)
	for _, percent := range []int{50, 99} {
		fmt.Printf("%s_p%d_ms %.2f\n", name, percent, times[len(times)*percent/100].Seconds()*1000)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func loadNew() *load {
	l := &load{doors: strings.Fields(*doors), began: map[string]time.Time{},
		unfinished: make(chan struct{}, unfinishedMax)}
	text, err := os.ReadFile(*users)
	check(err)
	for pair := range slices.Chunk(strings.Fields(string(text)), 2) {
		l.customers = append(l.customers, customer{pair[0], pair[1]})
	}
	l.client = http.Client{Timeout: patience, Transport: &http.Transport{MaxIdleConnsPerHost: unfinishedMax}}
	return l
}

func main() {
	flag.Parse()
	l := loadNew()
	listener, err := net.Listen("tcp", *smtpAt)
	check(err)
	go smtpServe(listener, l.onReceipt)
	time.AfterFunc(*duration+patience, func() { log.Fatal("some receipts have not come") })

	before, start := usageRead(strings.Fields(*pids)), time.Now()
	switch {
	case flag.NArg() > 0:
		command := exec.Command(flag.Arg(0), flag.Args()[1:]...)
		command.Stderr = os.Stderr
		check(command.Run())
	case *isFull:
		l.buyFull(start)
	case *rate > 0:
		l.buyPaced(start)
	default:
		time.Sleep(*duration)
	}
	l.all.Wait()
	fmt.Printf("seconds %.3f\n", time.Since(start).Seconds())
	if len(l.answers) > 0 {
		time.Sleep(settleTime)
	}
	usagePrint(before, usageRead(strings.Fields(*pids)))

	l.mutex.Lock()
	fmt.Printf("checkouts %d\nrepeats %d\n", len(l.answers), l.repeats)
	if len(l.answers) > 0 {
		printTimes("answer", l.answers)
		printTimes("receipt", l.receipts)
	}
}

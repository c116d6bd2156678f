// Http-server serves Echo as JSON with net/http, on the routes of http_cell.c.
package main

import (
	"encoding/json"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"

	"cellbench/bench"
	"cellbench/echo"
)

func answer(w http.ResponseWriter, in *bench.Request, err error) {
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	body, _ := json.Marshal(&bench.Reply{Text: echo.Text(in)}) // a string cannot fail
	w.Header().Set("Content-Type", "application/json")
	_, _ = w.Write(body) // the load program counts failures
}

func get(w http.ResponseWriter, r *http.Request) {
	number, err := strconv.ParseUint(strings.TrimPrefix(r.URL.Path, "/echo/"), 10, 64)
	answer(w, &bench.Request{Text: r.URL.Query().Get("text"), Number: number}, err)
}

func post(w http.ResponseWriter, r *http.Request) {
	var in bench.Request
	answer(w, &in, json.NewDecoder(r.Body).Decode(&in))
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: http-server IP:PORT")
	}
	http.HandleFunc("/echo/", get)
	http.HandleFunc("/echo", post)
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}

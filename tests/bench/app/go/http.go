//go:build !cell

package main

import (
	"context"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"store/pb"
)

func httpStatus(err error) int {
	switch status.Code(err) {
	case codes.NotFound:
		return http.StatusNotFound
	case codes.InvalidArgument:
		return http.StatusBadRequest
	}
	return http.StatusInternalServerError
}

func (f *front) serve(w http.ResponseWriter, r *http.Request, newGroup func() group, id string) {
	query := r.URL.Query()
	product, productErr := strconv.ParseUint(id, 10, 32)
	user, userErr := strconv.ParseUint(query.Get("user"), 10, 32)
	if productErr != nil || userErr != nil {
		http.Error(w, "product and user must be numbers", http.StatusBadRequest)
		return
	}
	ctx := r.Context()
	if f.isRemote {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 30*time.Second)
		defer cancel()
	}
	out, err := f.page(ctx, newGroup, &pb.Visit{User: uint32(user), Product: uint32(product)}, query.Get("currency"))
	var body []byte
	if err == nil {
		body, err = json.Marshal(out)
	}
	if err != nil {
		http.Error(w, err.Error(), httpStatus(err))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Write(body)
}

func (f *front) routes() http.Handler {
	mux := http.NewServeMux()
	route := func(prefix string, newGroup func() group) {
		mux.HandleFunc(prefix, func(w http.ResponseWriter, r *http.Request) {
			f.serve(w, r, newGroup, strings.TrimPrefix(r.URL.Path, prefix))
		})
	}
	route("/serial/", newSerial)
	if f.isRemote {
		route("/parallel/", newParallel)
	} else {
		// A goroutine costs more than a call within the process.
		route("/parallel/", newSerial)
	}
	return mux
}

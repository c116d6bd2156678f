package main

import (
	"errors"
	"io"
	"testing"

	"cell.internal/cell"

	"example.com/@NAME@/api"
)

// newClient connects to the real cell, which `make test` runs on a temporary node.
func newClient(t *testing.T) api.@SERVICE@Client {
	conn := cell.Open("@NAME@")
	t.Cleanup(func() { conn.Close() })
	return api.New@SERVICE@Client(conn)
}

func TestEchoRepeatsTheText(t *testing.T) {
	reply, err := newClient(t).Echo(t.Context(), &api.EchoRequest{Text: "ab", Count: 2})
	if err != nil || reply.Text != "abab" {
		t.Fatalf("got %v, %v; want abab", reply, err)
	}
}

func TestEchoRefusesAnEmptyText(t *testing.T) {
	_, err := newClient(t).Echo(t.Context(), &api.EchoRequest{})
	if !errors.Is(err, cell.InvalidArgument) {
		t.Fatalf("got %v, want %v", err, cell.InvalidArgument)
	}
}

func TestEchoManyStreams(t *testing.T) {
	stream, err := newClient(t).EchoMany(t.Context(), &api.EchoRequest{Text: "ab", Count: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	for range 2 {
		if reply, err := stream.Recv(); err != nil || reply.Text != "ab" {
			t.Fatalf("got %v, %v; want ab", reply, err)
		}
	}
	if _, err := stream.Recv(); err != io.EOF {
		t.Fatalf("got %v, want the end of the stream", err)
	}
}

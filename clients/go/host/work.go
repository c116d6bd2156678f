package host

import (
	"context"
	"errors"

	"cell.internal/cell"
)

// A Server serves with interceptors, as [cell.Server] does.
type Server cell.Server

// Serve is like [cell.Serve], but first creates or migrates the tables.
func Serve(ctx context.Context, services ...cell.Service) error {
	return new(Server).Serve(ctx, services...)
}

// Serve is like the function [Serve].
func (s *Server) Serve(ctx context.Context, services ...cell.Service) error {
	if err := Declare(ctx); err != nil {
		return err
	}
	return (*cell.Server)(s).Serve(ctx, services...)
}

// Work runs f as a cell, once that is ready. The cell needs no services.
//
// The context of f is cancelled when the cell drains. The node waits until f returns,
// and the cell ends with it.
func Work(ctx context.Context, f func(context.Context) error, services ...cell.Service) error {
	return new(Server).Work(ctx, f, services...)
}

// Work is like the function [Work].
func (s *Server) Work(ctx context.Context, f func(context.Context) error, services ...cell.Service) error {
	news, err := workMethod.open()
	if err != nil {
		return err
	}
	defer news.Close()
	serving, stop := context.WithCancel(ctx)
	defer stop()
	served := make(chan error, 1)
	go func() {
		served <- s.Serve(serving, services...)
		news.Close()
	}()
	if _, err := news.Recv(); err != nil {
		return <-served
	}
	working, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_, _ = news.Recv()
		cancel()
	}()
	if err := f(working); err != nil && (working.Err() == nil || !errors.Is(err, context.Canceled)) {
		return err
	}
	// The host drains now, so the services finish their calls.
	_, _ = step{op: opStop}.runAlone(ctx)
	news.Close()
	return <-served
}

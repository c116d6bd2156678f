package main

import (
	"context"

	"golang.org/x/sync/errgroup"

	"store/pb"
)

// A method of a service, in this process or another.
type method[In, Out any] func(context.Context, *In) (*Out, error)

type front struct {
	product  method[pb.ProductId, pb.Product]
	cart     method[pb.User, pb.Cart]
	suggest  method[pb.Visit, pb.ProductIds]
	quote    method[pb.Parcel, pb.Money]
	convert  method[pb.Conversion, pb.Money]
	isRemote bool
}

type offer struct {
	ID          uint32 `json:"id"`
	Name        string `json:"name"`
	Description string `json:"description"`
	Picture     string `json:"picture"`
	Cents       uint32 `json:"cents"`
	Count       uint32 `json:"count,omitempty"`
}

type page struct {
	Product   offer   `json:"product"`
	Cart      []offer `json:"cart"`
	Suggested []offer `json:"suggested"`
	Currency  string  `json:"currency"`
	Shipping  uint32  `json:"shipping"`
	Total     uint32  `json:"total"`
}

// A group runs calls that do not depend on each other.
type group interface {
	Go(func() error)
	Wait() error
}

// serial is the group that runs them one by one.
type serial struct{ err error }

func (s *serial) Go(call func() error) {
	if s.err == nil {
		s.err = call()
	}
}

func (s *serial) Wait() error { return s.err }

func start[In, Out any](ctx context.Context, calls group, call method[In, Out], in *In, out **Out) {
	calls.Go(func() (err error) {
		*out, err = call(ctx, in)
		return err
	})
}

func newSerial() group   { return new(serial) }
func newParallel() group { return new(errgroup.Group) }

func (f *front) page(ctx context.Context, newGroup func() group, visit *pb.Visit, currency string) (*page, error) {
	var cart *pb.Cart
	var suggested *pb.ProductIds
	calls := newGroup()
	start(ctx, calls, f.cart, &pb.User{Id: visit.User}, &cart)
	start(ctx, calls, f.suggest, visit, &suggested)
	if err := calls.Wait(); err != nil {
		return nil, err
	}

	offers := make([]offer, 0, 1+len(cart.Items)+len(suggested.Ids))
	offers = append(offers, offer{ID: visit.Product})
	parcel := &pb.Parcel{User: visit.User}
	for _, item := range cart.Items {
		offers = append(offers, offer{ID: item.Product, Count: item.Count})
		parcel.Pieces += item.Count
	}
	for _, id := range suggested.Ids {
		offers = append(offers, offer{ID: id})
	}

	products := make([]*pb.Product, len(offers))
	var postage *pb.Money
	calls = newGroup()
	for i := range offers {
		start(ctx, calls, f.product, &pb.ProductId{Id: offers[i].ID}, &products[i])
	}
	start(ctx, calls, f.quote, parcel, &postage)
	if err := calls.Wait(); err != nil {
		return nil, err
	}

	prices := make([]*pb.Money, len(offers))
	calls = newGroup()
	for i, product := range products {
		start(ctx, calls, f.convert, &pb.Conversion{Cents: product.Cents, To: currency}, &prices[i])
	}
	start(ctx, calls, f.convert, &pb.Conversion{Cents: postage.Cents, To: currency}, &postage)
	if err := calls.Wait(); err != nil {
		return nil, err
	}

	out := &page{Currency: currency, Shipping: postage.Cents, Total: postage.Cents}
	for i, product := range products {
		o := &offers[i]
		o.Name, o.Description, o.Picture = product.Name, product.Description, product.Picture
		o.Cents = prices[i].Cents
		out.Total += o.Count * o.Cents
	}
	out.Product, out.Cart, out.Suggested = offers[0], offers[1:1+len(cart.Items)], offers[1+len(cart.Items):]
	return out, nil
}

//go:build cell

// The store front as cells in Go. The name of the program chooses the service.
package main

import (
	"context"
	"log"
	"os"
	"path/filepath"
	"runtime/debug"

	"cell.internal/cell"

	"store/pb"
	"store/web"
)

const (
	notFound        = cell.NotFound
	invalidArgument = cell.InvalidArgument
)

var errorf = cell.Errorf

func remoteFront() *front {
	return &front{
		product: pb.NewCatalogClient(cell.Open("catalog")).Get,
		cart:    pb.NewCartsClient(cell.Open("carts")).Get,
		suggest: pb.NewRecommenderClient(cell.Open("recommender")).Suggest,
		quote:   pb.NewShippingClient(cell.Open("shipping")).Quote,
		convert: pb.NewCurrencyClient(cell.Open("currency")).Convert,
	}
}

func offerMessages(offers ...offer) []*web.Offer {
	out := make([]*web.Offer, len(offers))
	for i, o := range offers {
		out[i] = &web.Offer{Id: o.ID, Name: o.Name, Description: o.Description, Picture: o.Picture,
			Cents: o.Cents, Count: o.Count}
	}
	return out
}

func (f *front) serve(ctx context.Context, newGroup func() group, in *web.Request) (*web.Page, error) {
	p, err := f.page(ctx, newGroup, &pb.Visit{User: in.User, Product: in.Product}, in.Currency)
	if err != nil {
		return nil, err
	}
	return &web.Page{
		Product: offerMessages(p.Product)[0], Cart: offerMessages(p.Cart...),
		Suggested: offerMessages(p.Suggested...),
		Currency:  p.Currency, Shipping: p.Shipping, Total: p.Total,
	}, nil
}

func (f *front) Serial(ctx context.Context, in *web.Request) (*web.Page, error) {
	return f.serve(ctx, newSerial, in)
}

func (f *front) Parallel(ctx context.Context, in *web.Request) (*web.Page, error) {
	return f.serve(ctx, newParallel, in)
}

func newService(name string) cell.Service {
	switch name {
	case "front":
		return web.NewFrontService(remoteFront())
	case "catalog":
		return pb.NewCatalogService(newCatalog())
	case "carts":
		return pb.NewCartsService(newCarts())
	case "recommender":
		similar := pb.NewCatalogClient(cell.Open("catalog")).Similar
		return pb.NewRecommenderService(&recommender{similar: similar})
	case "shipping":
		return pb.NewShippingService(shipping{})
	case "currency":
		return pb.NewCurrencyService(currency{})
	}
	panic("there is no service " + name)
}

func main() {
	debug.SetGCPercent(gcPercent)
	if err := cell.Serve(context.Background(), newService(filepath.Base(os.Args[0]))); err != nil {
		log.Fatal(err)
	}
}

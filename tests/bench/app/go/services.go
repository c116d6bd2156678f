package main

import (
	"context"
	"fmt"

	"store/pb"
)

const (
	products    = 100
	categories  = 10
	users       = 1000
	cartItems   = 3
	suggestions = 4

	// The heaps are small, so the default would collect them all the time.
	gcPercent = 400
)

type catalog struct {
	pb.UnimplementedCatalogServer
	products []*pb.Product
}

func newCatalog() *catalog {
	c := new(catalog)
	for id := uint32(1); id <= products; id++ {
		c.products = append(c.products, &pb.Product{
			Id:          id,
			Name:        fmt.Sprintf("Teapot no. %d", id),
			Description: fmt.Sprintf("Holds %d ml. Glazed by hand, and safe in a dishwasher.", 300+10*id),
			Picture:     fmt.Sprintf("/pictures/teapot-%d.jpg", id),
			Cents:       500 + id*379%9500,
		})
	}
	return c
}

func (c *catalog) Get(_ context.Context, in *pb.ProductId) (*pb.Product, error) {
	if in.Id < 1 || in.Id > products {
		return nil, errorf(notFound, "no product %d", in.Id)
	}
	return c.products[in.Id-1], nil
}

func (c *catalog) Similar(_ context.Context, in *pb.ProductId) (*pb.ProductIds, error) {
	out := &pb.ProductIds{Ids: make([]uint32, 0, products/categories)}
	for _, product := range c.products {
		if product.Id != in.Id && product.Id%categories == in.Id%categories {
			out.Ids = append(out.Ids, product.Id)
		}
	}
	return out, nil
}

type carts struct {
	pb.UnimplementedCartsServer
	carts [users]pb.Cart
}

func newCarts() *carts {
	c := new(carts)
	for user := range uint32(users) {
		for i := range uint32(cartItems) {
			item := &pb.Item{Product: 1 + (user*7+i*31)%products, Count: 1 + (user+i)%4}
			c.carts[user].Items = append(c.carts[user].Items, item)
		}
	}
	return c
}

func (c *carts) Get(_ context.Context, in *pb.User) (*pb.Cart, error) {
	if in.Id >= users {
		return nil, errorf(notFound, "no user %d", in.Id)
	}
	return &c.carts[in.Id], nil
}

type recommender struct {
	pb.UnimplementedRecommenderServer
	similar method[pb.ProductId, pb.ProductIds]
}

func (r *recommender) Suggest(ctx context.Context, in *pb.Visit) (*pb.ProductIds, error) {
	similar, err := r.similar(ctx, &pb.ProductId{Id: in.Product})
	if err != nil {
		return nil, err
	}
	out := &pb.ProductIds{Ids: make([]uint32, 0, suggestions)}
	for i := 0; i < suggestions && i < len(similar.Ids); i++ {
		out.Ids = append(out.Ids, similar.Ids[(int(in.User)+i)%len(similar.Ids)])
	}
	return out, nil
}

type shipping struct{ pb.UnimplementedShippingServer }

func (shipping) Quote(_ context.Context, in *pb.Parcel) (*pb.Money, error) {
	zone := 1 + in.User%5
	return &pb.Money{Cents: 399 + 45*zone*in.Pieces}, nil
}

type currency struct{ pb.UnimplementedCurrencyServer }

// For 1,000 US dollars.
var rates = map[string]uint64{"USD": 1000, "EUR": 921, "GBP": 787, "CHF": 883, "NOK": 10640}

func (currency) Convert(_ context.Context, in *pb.Conversion) (*pb.Money, error) {
	rate, ok := rates[in.To]
	if !ok {
		return nil, errorf(invalidArgument, "no currency '%s'", in.To)
	}
	return &pb.Money{Cents: uint32((uint64(in.Cents)*rate + 500) / 1000)}, nil
}

// The resolvers of schema.graphql in gqlgen. Their data is in memory.
package main

import (
	"context"
	"fmt"
	"log"
	"net/http"
	"os"

	"github.com/99designs/gqlgen/graphql/handler"
	"github.com/99designs/gqlgen/graphql/handler/lru"
	"github.com/99designs/gqlgen/graphql/handler/transport"
	"github.com/vektah/gqlparser/v2/ast"

	"shop/graph"
)

const users, ordersEach = 100, 3

type shop struct {
	users    [users]*graph.User
	orders   [users][ordersEach]*graph.Order
	products [users * ordersEach]*graph.Product
}

func newShop() *shop {
	s := new(shop)
	for i := range users {
		s.users[i] = &graph.User{ID: i, Name: fmt.Sprint("Customer ", i),
			Email: fmt.Sprintf("customer%d@example.com", i)}
		for j := range ordersEach {
			n := i*ordersEach + j
			s.orders[i][j] = &graph.Order{ID: 1000 + n, Quantity: 1 + j, Paid: j > 0, ProductID: n}
			s.products[n] = &graph.Product{ID: n, Title: fmt.Sprint("Product number ", n),
				Price: float64(100*n+99) / 100}
		}
	}
	return s
}

func (s *shop) Query() graph.QueryResolver { return s }
func (s *shop) User() graph.UserResolver   { return s }
func (s *shop) Order() graph.OrderResolver { return s }

func (s *shop) Users(_ context.Context, first *int) ([]*graph.User, error) {
	return s.users[:*first], nil
}

func (s *shop) Orders(_ context.Context, parents []*graph.User) ([][]*graph.Order, error) {
	lists := make([][]*graph.Order, len(parents))
	for i, user := range parents {
		lists[i] = s.orders[user.ID][:]
	}
	return lists, nil
}

func (s *shop) Product(_ context.Context, parents []*graph.Order) ([]*graph.Product, error) {
	found := make([]*graph.Product, len(parents))
	for i, order := range parents {
		found[i] = s.products[order.ProductID]
	}
	return found, nil
}

func main() {
	server := handler.New(graph.NewExecutableSchema(graph.Config{Resolvers: newShop()}))
	server.AddTransport(transport.POST{})
	server.SetQueryCache(lru.New[*ast.QueryDocument](1000))
	log.Fatal(http.ListenAndServe(os.Args[1], server))
}

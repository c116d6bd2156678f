// Server serves Echo as a cell.
package main

import (
	"context"
	"log"

	"cell.internal/cell"

	"cellbench/bench"
	"cellbench/echo"
)

func main() {
	if err := cell.Serve(context.Background(), bench.NewBenchService(echo.Server{})); err != nil {
		log.Fatal(err)
	}
}

// Package cell calls cells and serves them. It is the runtime of the packages
// that "cell generate --language go" writes.
//
// A client opens a [Conn] and gives it to a generated client:
//
//	conn := cell.Open("greeter")
//	defer conn.Close()
//	greeting, err := greeter.NewGreeterClient(conn).Greet(ctx, &greeter.Hello{Name: "Go"})
//
// A cell implements a generated server interface and calls [Serve]:
//
//	err := cell.Serve(ctx, greeter.NewGreeterService(&server{}))
//
// The context carries a call's deadline, cancellation and metadata. A failed
// call returns an [*Error]. The manual is cell-go(7), and cell-protocol(7)
// describes the bytes.
package cell

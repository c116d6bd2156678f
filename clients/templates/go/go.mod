module example.com/@NAME@

go 1.19

require (
	cell.internal/cell v0.0.0
	google.golang.org/protobuf v1.34.1
)

replace cell.internal/cell => ./build/runtime

module celltest

go 1.20

require (
	cell.internal/cell v0.0.0
	google.golang.org/protobuf v1.34.1
)

replace cell.internal/cell => ./runtime

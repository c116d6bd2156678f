module celltest

go 1.27.0

require (
	cell.internal/cell v0.0.0
	google.golang.org/protobuf v1.36.12
)

replace cell.internal/cell => ./runtime

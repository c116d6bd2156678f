module cell.internal/cell

go 1.19

require google.golang.org/protobuf v1.34.1

# What the Go compiler and protobuf make of generated packages.

setup() {
	export CGO_ENABLED=0 GOWORK=off GOFLAGS=-buildvcs=false
	cd "$BATS_TEST_TMPDIR"
	cp "$CELL_TOP"/tests/clients/go/go.* .
	# The same path as in the build, so that Go's cache has the runtime.
	go mod edit -replace "cell.internal/cell=$CELL_BUILD/tests/clients/go/src/runtime"
}

# schema FILE TEXT
schema() {
	mkdir -p "$(dirname "$1")"
	echo "syntax = 'proto3'; $2" >"$1"
}

generate() {
	cell generate -I "$CELL_TOP/proto" --language go "$@"
}

@test "a server without one of its handlers does not compile" {
	generate "$CELL_TOP/proto/greeter.proto" --output gen/greeter
	sed 's/) GreetAll(/) Other(/' "$CELL_TOP/tests/clients/go/cmd/greeter/main.go" >main.go
	run go build .
	[ "$status" -ne 0 ]
	[[ $output == *GreeterServer*GreetAll* ]]
}

@test "the go.mod and go.sum that earlier releases wrote still build the runtime and generated code" {
	go mod edit -go 1.19 -require google.golang.org/protobuf@v1.34.1
	cat >go.sum <<-'END'
		google.golang.org/protobuf v1.34.1 h1:9ddQBjfCyZPOHPUiPxpYESBLc+T8P3E+Vo4IbKZgFWg=
		google.golang.org/protobuf v1.34.1/go.mod h1:c6P6GXX6sHbq/GpV6MGZEdwhWPcYBgnhAHhKbcUYpos=
	END
	generate "$CELL_TOP/tests/clients/proto/conformance.proto" --output conformance
	generate "$CELL_TOP/tests/clients/proto/depot.proto" --output depot
	go build ./... cell.internal/cell/...
}

@test "the base server answers UNIMPLEMENTED" {
	generate "$CELL_TOP/proto/greeter.proto" --output greeter
	cat >main.go <<-'END'
		package main
		import ("fmt"; "celltest/greeter")
		func main() {
			var server greeter.GreeterServer = struct{ greeter.UnimplementedGreeterServer }{}
			_, err := server.Greet(nil, nil)
			fmt.Print(err, server.GreetEach(nil, nil, nil))
		}
	END
	[[ $(go run .) == "UNIMPLEMENTED: Greet "*"UNIMPLEMENTED: GreetEach "* ]]
}

@test "two versions of a schema live in one program, and renamed types keep their full names" {
	schema v1/shop.proto 'package shop; import "common.proto"; message Item { int32 n = 1; }'
	schema v2/shop.proto 'package shop; import "common.proto"; message Item { int32 n = 1; int32 m = 2; }'
	schema v2/mall.proto 'package mall; import "shop.proto"; message Item { shop.Item inner = 1; }'
	generate v1/shop.proto --package older --output older
	generate v2/shop.proto v2/mall.proto --package newer --output newer
	cat >main.go <<-'END'
		package main
		import ("fmt"; "celltest/newer"; "celltest/older"; "google.golang.org/protobuf/proto")
		func main() {
			mall, old := &newer.MallItem{Inner: &newer.ShopItem{N: 7, M: 8}}, &older.Item{}
			b, _ := proto.Marshal(mall.Inner)
			proto.Unmarshal(b, old)
			found, _ := newer.Registry.FindMessageByURL("type.googleapis.com/shop.Item")
			known, _ := newer.Registry.FindMessageByName("google.protobuf.StringValue")
			fmt.Printf("%d %s %T %T", old.N, proto.MessageName(mall), found.Zero().Interface(), known.Zero().Interface())
		}
	END
	[ "$(go run .)" = "7 mall.Item *newer.ShopItem *wrapperspb.StringValue" ]
}

@test "--reuse takes existing types: by go_package, by a path, and from the same folder" {
	schema coin.proto 'package m; option go_package = "celltest/m/v1;money"; message Coin {}'
	schema sum.proto 'package m; import "coin.proto"; message Sum { Coin coin = 1; }'
	schema till.proto 'package t; import "coin.proto"; import "sum.proto"; message Coin { m.Sum sum = 1; }
		service Till { rpc Pay(m.Sum) returns (m.Coin); }'
	protoc --go_out=. --go_opt='module=celltest,Msum.proto=celltest/m/v1;money,Mtill.proto=celltest/beside' ./*.proto
	generate till.proto -o mixed -p mixed --reuse sum.proto=celltest/m/v1
	generate till.proto -o beside -p beside --reuse sum.proto=celltest/m/v1 --reuse till.proto=. --reuse '*'
	[ "$(echo mixed/*.pb.go beside/*.pb.go)" = "mixed/till.pb.go beside/till.pb.go" ]
	[ -z "$(gofmt -l ./*/*.cell.go)" ]
	cat >main.go <<-'END'
		package main
		import ("fmt"; "celltest/beside"; "celltest/m/v1"; "celltest/mixed")
		func main() {
			var server mixed.TillServer = beside.UnimplementedTillServer{}
			coin, _ := server.Pay(nil, mixed.Coin{Sum: &money.Sum{}}.Sum)
			found, _ := mixed.Registry.FindMessageByName("m.Sum")
			fmt.Printf("%T %T", coin, found.Zero().Interface())
		}
	END
	[ "$(go run .)" = "*money.Coin *money.Sum" ]
}

@test "names that Go cannot have are refused, and nothing is written" {
	schema a.proto 'package a; message A { message B {} } message A_B {}'
	run generate a.proto --output out
	[[ $status -ne 0 && $output == *a.proto*A_B* ]]
	schema a.proto 'package a; message A { int32 proto_reflect = 1; }'
	run generate a.proto --output out
	[[ $status -ne 0 && $output == *a.proto*ProtoReflect* ]]
	run generate "$CELL_TOP/proto/greeter.proto" --package func --output out
	[[ $status -ne 0 && $output == *"'func'"* ]]
	[ ! -e out ]
}

#!/usr/bin/env bats
# A tagged union of C is a oneof in other languages. Each client sends back what it gets.
# shellcheck disable=SC2154,SC2086 # the helpers set $dir and $flags, a list of words

load "$CELL_TOP/tests/lib/http"

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	http_build shapes "$CELL_TOP/tests/integration/macro/oneof/shapes.c"
	cell -q run "$dir/shapes"
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	compile_setup
	cd "$BATS_TEST_TMPDIR" || return
}

expected='radius 0, box 2, label w2, none'

@test "Python" {
	cell -q generate shapes --language python --output shapes.py
	cat >main.py <<-'E'
		from shapes import Shape, ShapesClient
		shape, said = Shape(), []
		for _ in range(4):
		    shape = ShapesClient().grow(shape)
		    values = {"radius": shape.radius, "box": shape.box.width, "label": shape.label}
		    kind = shape.WhichOneof("kind")
		    said.append(f"{kind} {values[kind]}" if kind else "none")
		print(", ".join(said))
	E
	[ "$(PYTHONPATH=$CELL_TOP/clients/python/src /usr/bin/python3 -B main.py)" = "$expected" ]
}

@test "Go" {
	export CGO_ENABLED=0 GOWORK=off GOFLAGS=-buildvcs=false
	cp "$CELL_TOP"/tests/clients/go/go.* .
	go mod edit -replace "cell.internal/cell=$CELL_BUILD/tests/clients/go/src/runtime"
	cell -q generate shapes --language go --output shapes
	cat >main.go <<-'E'
		package main
		import ("context"; "fmt"; "cell.internal/cell"; "celltest/shapes")
		func main() {
			client, shape := shapes.NewShapesClient(cell.Open("shapes")), &shapes.Shape{}
			for i := 0; i < 4; i++ {
				var err error
				if shape, err = client.Grow(context.Background(), shape); err != nil {
					panic(err)
				}
				switch it := shape.Kind.(type) {
				case *shapes.Shape_Radius: fmt.Printf("radius %d, ", it.Radius)
				case *shapes.Shape_Box: fmt.Printf("box %d, ", it.Box.Width)
				case *shapes.Shape_Label: fmt.Printf("label %s, ", it.Label)
				case nil: fmt.Print("none")
				}
			}
		}
	E
	[ "$(go run .)" = "$expected" ]
}

@test "C, through cell::remote" {
	project_enter "$dir/client"
	cat >main.c <<-'E'
		#include <cell/cell.h>
		#include <stdio.h>
		[[cell::remote(s = "shapes")]];
		int main(void)
		{
			struct cell_call *call = cell_open("client");
			struct s_shape shapes[5] = { 0 };
			for (int i = 0; i < 4; i++)
				if (s_grow(call, &shapes[i], &shapes[i + 1]) < 0)
					return 1;
			printf("%s %d, box %d, label %s, %s", shapes[1].has_radius ? "radius" : "?",
			       shapes[1].radius, shapes[2].box->width, shapes[3].label,
			       shapes[4].has_label ? "?" : "none");
		}
	E
	cellc $flags -o main main.c $libs
	[ "$(./main)" = "$expected" ]
}

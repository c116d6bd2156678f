#!/usr/bin/env bats
# Outside programs judge gRPC, gRPC-Web and Connect. `make check-grpc` builds them, and runs this.

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/http"

# subject NAME PROTOC-ARGUMENT...: build and run the cell grpc/NAME.c
subject() {
	local flags main libs
	compile_setup
	mkdir "$dir/$1"
	protoc --plugin="$CELL_BUILD/bin/protoc-gen-cell" --cell_out="$dir/$1" "${@:2}"
	# shellcheck disable=SC2046,SC2086 # lists of words
	cc $flags -D_GNU_SOURCE -I"$CELL_TOP/core/include" -I"$dir/$1" -o "$dir/$1/$1" \
		"$BATS_TEST_DIRNAME/grpc/$1.c" $(find "$dir/$1" -name '*.c') $libs
	printf '[cell]\nexec = %s\n' "$1" >"$dir/$1/$1.cell"
	cell -q run "$dir/$1"
}

setup_file() {
	export judges=$CELL_BUILD/grpc-judges v1=connectrpc/conformance/v1
	node_start
	export dir core
	mkdir -p "$dir/marked/$v1"
	sed -e 's/^package .*/& import "http_marks.proto";/' \
		-e 's/^service .*/& option (cell.http.service_rpc) = { public: true };/' \
		"$judges/conformance/$v1/service.proto" >"$dir/marked/$v1/service.proto"
	subject conformance -I"$dir/marked" -I"$judges/conformance" -I"$CELL_TOP/proto" \
		$v1/service.proto $v1/config.proto
	subject interop --descriptor_set_in="$judges/interop.set" grpc/testing/{test,messages,empty}.proto
	address=$(cell http address)
	export address=${address#http://}
}

teardown_file() { node_stop; }

grpcurl() { "$judges/grpcurl" -plaintext "$@"; }

@test "grpc-go's interop client passes all cases that need no cloud" {
	for case in empty_unary large_unary client_streaming server_streaming ping_pong empty_stream \
		timeout_on_sleeping_server cancel_after_begin cancel_after_first_response \
		status_code_and_message special_status_message custom_metadata unimplemented_method \
		unimplemented_service rpc_soak channel_soak; do
		echo "$case"
		"$judges/client" -server_host 127.0.0.1 -server_port "${address#*:}" -test_case $case \
			-soak_per_iteration_max_acceptable_latency_ms 30000 -soak_overall_timeout_seconds 300
	done
}

@test "grpcurl lists, describes and calls without a .proto file" {
	http_app echo "$CELL_TOP/tests/integration/http/grpc/echo.c"
	[ "$(grpcurl "$address" list | xargs)" = "cell.echo.v1.Echo connectrpc.conformance.v1.ConformanceService grpc.health.v1.Health grpc.testing.TestService" ]
	run -0 grpcurl "$address" describe
	[[ $output == *'rpc Chat ( stream .cell.echo.v1.Note )'* && $output != *Conspire* ]]
	run -1 grpcurl "$address" describe cell.echo.v1.HiddenPlan
	[ "$(grpcurl -d '{"text": "a"} {"text": "b"}' "$address" cell.echo.v1.Echo/Join | jq -r .text)" = ab ]
	[ "$(grpcurl -d '{"response_size": 3}' "$address" grpc.testing.TestService/UnaryCall | jq -r .payload.body)" = AAAA ]
	[ "$(grpcurl "$address" grpc.health.v1.Health/Check | jq -r .status)" = SERVING ]
}

@test "the Connect conformance suite passes in all three protocols" {
	local state=$CELL_STATEDIR/http
	cd "$dir"
	mkdir -p "$state/tls/localhost"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$state/tls/localhost/privkey.pem" \
		-out "$state/tls/localhost/fullchain.pem"
	# The suite expects this limit.
	printf '[http]\nlisten = 127.0.0.1:0 https://127.0.0.1:0\nmax-body = 200K\n' >"$state/http.conf"
	cell -q retire http
	mapfile -t urls < <(cell http address --json | jq -r '.urls[]')
	cat >features.yaml <<-'YAML'
		features:
		  supportsConnectGet: false
		  supportsHalfDuplexBidiOverHttp1: true
	YAML
	"$judges/connectconformance" --mode server --conf features.yaml --max-servers 1 --parallel 4 -- \
		python3 "$BATS_TEST_DIRNAME/grpc/announce.py" "$state/tls/localhost/fullchain.pem" "${urls[@]}" >&3
}

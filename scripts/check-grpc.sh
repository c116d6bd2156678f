#!/bin/sh
# Let outside programs judge gRPC, gRPC-Web and Connect of the cell http.
set -eu

usage() {
	cat <<'TXT'
usage: check-grpc.sh [-h]

Builds the Connect conformance suite, grpc-go's interop client and grpcurl from their Go
modules, and runs tests/real/grpc.bats with them. They stay in build/grpc-judges.
`make check-grpc` does the same.

  -h      this help
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
top=$PWD
folder=$PWD/${O:-build}/grpc-judges
judges='connectrpc.com/conformance/cmd/connectconformance@v1.0.7
	google.golang.org/grpc/interop/client@v1.86.0
	github.com/fullstorydev/grpcurl/cmd/grpcurl@v1.9.4'

mkdir -p "$folder"
(
	cd "$folder"
	[ -e go.mod ] || echo 'module judges' >go.mod
	# shellcheck disable=SC2086 # a list of words
	go get $judges
	for judge in $judges; do
		go build -o . "${judge%@*}"
	done
	go run "$top/tests/real/grpc/interop_schema.go" >interop.set
	ln -sfn "$(go list -m -f '{{.Dir}}' connectrpc.com/conformance)/proto" conformance
)
TEST_TIMEOUT=900 BATS_TEST_TIMEOUT=600 sh tests/run.sh tests/real/grpc.bats

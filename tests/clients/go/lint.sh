#!/bin/sh
# lint.sh MODULE PROTO...: generate each schema into MODULE, a copy of this folder. Then run
# gofmt, go vet and staticcheck on that module and on the runtime. `make lint-go` calls it.
set -eu

case ${1:--h} in -h) sed -n '2,3s/^# //p' "$0"; exit ;; esac
module=$(realpath "$1")
shift
export CGO_ENABLED=0 GOWORK=off GOFLAGS=-buildvcs=false
# The compiler and the linters then spend less time on garbage.
export GOGC=400

# Each release of staticcheck supports only a few releases of Go.
version=v0.8.2
tools=$(dirname "$module")/staticcheck-$version
[ -x "$tools/staticcheck" ] || GOBIN=$tools go install "honnef.co/go/tools/cmd/staticcheck@$version"

# Debian's protoc-gen-go uses fields that the library has deprecated since, so take the library's own.
(cd "$module" && GOBIN=$tools go install google.golang.org/protobuf/cmd/protoc-gen-go)
PATH=$tools:$PATH

for proto; do
	$GENERATE -q "$proto" --language go --output "$module/gen/$(basename "$proto" .proto)"
done
# staticcheck leaves out some checks in a file that says it is generated. Ours must pass all.
sed -i 1,2d "$module"/gen/*/*.cell.go

unformatted=$(gofmt -s -d "$module" clients/go tests/bench/clients/go tests/bench/app/go tests/bench/graphql/gqlgen tests/real/resilience cells/examples/bank-hosted/go 2>&1) || true
[ -z "$unformatted" ] || { printf '%s\n' "$unformatted" >&2; exit 1; }
cd "$module"
go vet ./... cell.internal/cell/...
"$tools/staticcheck" ./...
"$tools/staticcheck" cell.internal/cell/...

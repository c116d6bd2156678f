#!/bin/sh
# Let OpenTelemetry's own receiver judge the export of the cell telemetry.
set -eu

usage() {
	cat <<'TXT'
usage: check-otlp.sh [-h]

Builds tests/real/otlp/receiver.go with the collector's Go module otlpreceiver, and runs
tests/real/otlp.bats with it. It stays in build/otlp-judge. `make check-otlp` does the same.

  -h      this help
TXT
}

[ "${1:-}" != -h ] || { usage; exit 0; }
cd "$(dirname "$0")/.."
folder=${O:-build}/otlp-judge

mkdir -p "$folder"
cp tests/real/otlp/receiver.go "$folder"
(
	cd "$folder"
	[ -e go.mod ] || echo 'module receiver' >go.mod
	go get go.opentelemetry.io/collector/receiver/otlpreceiver@v0.166.0 .
	go build -buildvcs=false -o receiver .
)
TEST_TIMEOUT=600 BATS_TEST_TIMEOUT=300 sh tests/run.sh tests/real/otlp.bats

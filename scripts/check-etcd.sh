#!/bin/sh
# Run the stories of the etcd back end against another etcd than Debian's.
set -eu

usage() {
	cat <<'TXT'
usage: check-etcd.sh [-h] [VERSION]

Builds the server of etcd from its Go module, and runs the etcd stories against it.
VERSION is one of the module, such as v3.6.5; the default is the newest release.
The server stays in build/etcd/VERSION. `make check-etcd T=VERSION` does the same.

  -h      this help
TXT
}

while getopts h option; do
	case $option in
	h) usage; exit 0 ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
cd "$(dirname "$0")/.."

module=go.etcd.io/etcd/server/v3
version=$(go list -m -f '{{.Version}}' "$module@${1:-latest}")
folder=$PWD/${O:-build}/etcd/$version
if [ ! -x "$folder/etcd" ]; then
	echo "building etcd $version"
	mkdir -p "$folder"
	# `go install` refuses the module, because its go.mod has replace lines.
	echo 'module check-etcd' >"$folder/go.mod"
	(cd "$folder" && go get "$module@$version" && go build -o etcd "$module")
fi
"$folder/etcd" --version
TEST_ETCD=$folder/etcd ${MAKE:-make} test T=etcd

#!/bin/sh
# Refuse a toolchain of Go, Rust or Java that is missing or too old.
set -eu

usage() {
	cat <<'TXT'
usage: check-toolchain.sh [-h] go|rust|java|maven...

Prints one line for each of these toolchains that is missing, or too old for Cell's tests and
benchmarks. Exits 1 if there is one. The default toolchains of Debian 12 and 13 are too old.
TXT
}

[ "${1:--h}" != -h ] || { usage; exit 0; }
status=0

# need NAME LEAST SITE COMMAND...: the command prints the version
need() {
	name=$1 least=$2 site=$3
	shift 3
	# Debian's Maven prints colours even into a pipe.
	found=$("$@" 2>/dev/null | sed 's/\[[0-9;]*m//g' | grep -oE '[0-9]+(\.[0-9]+)*' | head -n 1)
	! printf '%s\n' "$least" "${found:-0}" | sort -C -V || return 0
	echo "check-toolchain: this needs $name $least or later, and PATH has ${found:-none}; get it from $site" >&2
	status=1
}

for toolchain; do
	case $toolchain in
	go) need Go 1.27 https://go.dev/dl go env GOVERSION ;;
	rust) need Rust 1.100 https://rustup.rs rustc --version ;;
	java) need JDK 25 https://adoptium.net javac --version ;;
	maven) need Maven 3.10 https://maven.apache.org mvn --batch-mode --quiet --version ;;
	*) usage >&2; exit 2 ;;
	esac
done
exit "$status"

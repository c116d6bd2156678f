#!/bin/sh
# Build the C interface of yrs, which the cell collab links and Debian lacks.
set -eu

usage() {
	cat <<'TXT'
usage: install-yffi.sh [-h] [-n] [-o] [PREFIX]

Builds the crate yffi, unless pkg-config finds it. Installs it in PREFIX/lib/yffi-VERSION, with a
file in PREFIX/lib/pkgconfig. PREFIX is /usr/local. Needs cbindgen, and Rust 1.100 or later.
Uses sudo if PREFIX is not writable.

  -n      only print its name if it is missing, and exit 1 then
  -o      optional: without such a Rust, only say that collab is left out
  -h      this help
TXT
}

name=$(sed -n 's/^collab_PKGS := //p' "$(dirname "$0")/../cells/collab/rules.mk")
version=${name#yffi-}
checksum=ad9793055d5d7307d372438728cd7306b80dd4458348bdb654fde41397d653b7

fail() {
	echo "install-yffi: $*" >&2
	exit 1
}

dry=false optional=false
while getopts hno option; do
	case $option in
	h) usage; exit 0 ;;
	n) dry=true ;;
	o) optional=true ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
prefix=$(realpath -m "${1:-/usr/local}")
! pkg-config --exists "$name" 2>/dev/null || exit 0

minor=$(rustc --version 2>/dev/null | cut -d. -f2)
if [ "${minor:-0}" -lt 100 ]; then
	advice='it needs Rust 1.100 or later; get that from https://rustup.rs, and run: make collab'
	$optional || fail "cannot build yrs: $advice"
	echo "collab is left out: $advice" >&2
	exit 0
fi
! $dry || { echo "$name"; exit 1; }

temp=$(mktemp -d)
trap 'rm -rf "$temp"' EXIT
trap 'exit 130' INT TERM
cd "$temp"

quietly() {
	"$@" >"$temp/log" 2>&1 </dev/null || { cat "$temp/log" >&2; fail "failed: $*"; }
}

echo "install-yffi: building $name (a minute or two)"
quietly cargo info "yffi@$version"
crates=${CARGO_HOME:-$HOME/.cargo}/registry
set -- "$crates"/cache/*/"$name.crate"
echo "$checksum  $1" | sha256sum -c --status || fail "$1 has another checksum"
tar -xzf "$1"
cd "$name"
# The crate's own lock file pins all that it uses.
quietly env RUSTFLAGS="--remap-path-prefix=$crates=crates" CARGO_PROFILE_RELEASE_PANIC=abort \
	CARGO_PROFILE_RELEASE_OPT_LEVEL=2 \
	cargo rustc --locked --release --crate-type staticlib --target-dir target
quietly cbindgen --config cbindgen.toml --output libyrs.h src/lib.rs
cat >"$name.pc" <<PC
Name: yffi
Description: The C interface of yrs
Version: $version
Cflags: -isystem$prefix/lib/$name
Libs: -L$prefix/lib/$name -lyrs -lm
PC

sudo=
{ mkdir -p "$prefix/lib" 2>/dev/null && [ -w "$prefix/lib" ]; } || sudo=sudo
$sudo install -D -m 644 -t "$prefix/lib/$name" libyrs.h target/release/libyrs.a
$sudo install -D -m 644 -t "$prefix/lib/pkgconfig" "$name.pc"

#!/bin/sh
# Install the Debian packages that Cell needs and this machine lacks.
set -eu

usage() {
	cat <<'TXT'
usage: install-deps.sh [-h] [-l] [-n] [SET | cells NAME... | cell-tests NAME...]

Installs the missing Debian packages of a set, and says which:
  run     to run a mesh: all but the drivers of outside servers (the default)
  run-shop    run, and Node for the page of the example shop
  cells   the libraries of these cells: NAME_DEBS in cells/NAME/rules.mk
  everything  run, and the libraries of all cells
  build-depends   only the tools and libraries that compile everything
  first-tier  run, and what `make test` always uses
  cell-tests  what it uses for these cells: NAME_TEST_DEBS
  test    everything, and the common tools of all tests
  test-all    test, and what `make test-all` and `make lint` use
  bench   everything, and what `make bench` compares with
  replicas    everything, and what `make bench-replicas` compares with
  search  everything, and what `make bench-search` compares with
  deb     to build the packages, with `make deb`
  oci     to build images of the packages, with `make oci`
  check-oci   test, oci, and what `make check-oci` uses
  check-deb   to make the clean roots of `make check-deb`
  check-conduit   test, and what `make check-conduit` uses
  check-aarch64   test, and what `make check-aarch64` uses
  check-cache     test, and what `make check-cache` uses
  check-train     test, and what `make check-train` uses
  check-mongo     test, and what `make check-mongo` uses
  check-nginx     test, and what `make check-nginx` uses
  check-varnish   test, and what `make check-varnish` uses
  check-patroni   test, and what `make check-patroni` uses
  check-oidc  test, and what `make check-oidc` uses
  check-prometheus  test, and what `make check-prometheus` uses
  check-stream    test, and what `make check-stream` uses
  check-django    test, and what `make check-django` uses
  check-services  test, and what `make check-services` uses
  check-avro      test, and what `make check-avro` uses
  check-ai        test, and what `make check-ai` uses
  check-payment   test, and what `make check-payment` uses
  check-influx    test, and what `make check-influx` uses
  check-ml    test, and what `make check-ml` and `make bench-ml` use
  check-models    test, and what `make check-models` uses
  check-shop  test, and what `make check-shop` uses
  check-web   test, and what `make check-web` uses
  check-bft     test, and what `make check-bft` uses
  check-growth  test, and what `make check-growth` uses
  check-chain   test, and what `make check-chain` uses
test-all and bench add Node where its command is missing.
Debian's Go, Rust, JDK and Maven are too old, so those two sets only name the versions to get.
A check that needs Go fails without it.
Sets with the cell collab also run install-yffi.sh. Only "cells" fails without its Rust.
Where releases have different packages, it asks apt which exist.
Does nothing, quickly, when all are there. Uses sudo when not root.

  -l      only print the set, one a line
  -n      only print what is missing, one a line; exits 1 if something is
  -h      this help
TXT
}

dry=false lists=false
while getopts hln option; do
	case $option in
	h) usage; exit 0 ;;
	l) lists=true ;;
	n) dry=true ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))

cd "$(dirname "$0")/../cells"

# exist A,B...: each of these packages is installed, or apt can install it
exist() {
	for package in $(echo "$1" | tr , ' '); do
		LC_ALL=C apt-cache policy "$package" 2>/dev/null | grep -q 'Candidate: [0-9]' || return
	done
}

# choose WORD...: the packages, one a line. Releases differ, so a word may be a choice:
# "a,b|c" is a and b if both exist, and else c. "a|" is a if it exists.
choose() {
	for word in $(printf '%s\n' "$@" | sort -u); do
		case $word in
		*'|'*) if exist "${word%|*}"; then word=${word%|*}; else word=${word#*|}; fi ;;
		esac
		[ -z "$word" ] || echo "$word"
	done | tr , '\n' | sort -u
}

# declared CELL KEY: the words of CELL_KEY in its rules.mk
declared() {
	sed -n "s/#.*//; s/^$1_$2 *[:+]\{0,1\}= *//p" "$1/rules.mk"
}

# packages KEY CELL...: the Debian packages that these cells declare
packages() {
	key=$1
	shift
	for cell; do
		[ -d "$cell" ] || { echo "install-deps: there is no folder cells/$cell" >&2; exit 2; }
		[ -e "$cell/rules.mk" ] || continue
		declared "$cell" "$key"
	done
}

# Debian 12 and Ubuntu 24.04 have llhttp only as sources.
llhttp='libllhttp-dev|node-llhttp'

core="pkgconf chrpath libev-dev libprotobuf-c-dev protobuf-c-compiler protobuf-compiler
	libprotoc-dev libsodium-dev libjansson-dev libxxhash-dev libseccomp-dev liblmdb-dev
	libncurses-dev libclang-dev libarchive-dev libexpat1-dev nettle-dev
	libgnutls28-dev libnghttp2-dev $llhttp libwslay-dev zlib1g-dev"
cells='' drivers='' cell_tests=''
# shellcheck disable=SC2013 # the names are words
for name in $(grep -l _DEBS -- */rules.mk | cut -d/ -f1); do
	cell_tests="$cell_tests $(packages TEST_DEBS "$name")"
	if [ -n "$(declared "$name" DRIVER)" ]; then
		drivers="$drivers $(packages DEBS "$name")"
	else
		cells="$cells $(packages DEBS "$name")"
	fi
done
build_depends="$core $cells $drivers"

# Cell does not link inih. The Makefiles of released projects and packages name it.
run="build-essential $core $cells libinih-dev libclang1 bubblewrap mandoc man-db procps git
	openssh-client ca-certificates tzdata dehydrated"
everything="$run $drivers"
oci='buildah mmdebstrap debian-archive-keyring uidmap'
first_tier='check bats clang clang-19 libclang1-19 python3 python3-protobuf jq gojq sqlite3
	iproute2 strace tmux openssl curl python3-aiosmtpd protoc-gen-go'
test="$first_tier $cell_tests gdb libclang-rt-dev faketime e2fsprogs oathtool"
wasm='lld wasi-libc libclang-rt-dev-wasm32'
test_all='openssh-server shellcheck clang-tidy clang-format clang-format-19 valgrind clangd-19 ccache
	etcd-server etcd-client git-lfs redis-server pgbouncer nftables btrfs-progs nghttp2-client
	nats-server pebble influxdb cmake meson'
bench='libnng-dev libzmq3-dev libcapnp-dev capnproto libsystemd-dev libgrpc++-dev
	protobuf-compiler-grpc nats-server dbus-broker redis-server
	postgresql libpq-dev etcd-server etcd-client jq libopendht-dev go-dqlite libmongoc-dev python3-pymongo
	nginx caddy wrk nghttp2-client curl openssl'
# Not every release has h2o. The bench says when it is missing.
bench="$bench h2o|"
# Debian 12 lacks ONNX Runtime. There, the stories fetch it with micromamba.
onnx='libonnxruntime-dev|'

# toolchain COMMAND PACKAGE...: Debian's packages, unless the machine has the command already
toolchain() {
	! command -v "$1" >/dev/null || return 0
	shift
	printf ' %s' "$@"
}

# languages: the packages for clients/
languages() {
	printf 'python3-pip python3-venv python3-protobuf protoc-gen-go libprotobuf-java junit4'
	toolchain node nodejs
	toolchain npm npm
}

yffi_options=-o
case ${1:-run} in
run) wanted=$run ;;
run-shop) wanted="$run$(toolchain node nodejs)$(toolchain npm npm)" ;;
cells) shift; yffi_options=; wanted=$(packages DEBS "$@") ;;
everything) wanted=$everything ;;
build-depends) wanted=$build_depends ;;
first-tier) wanted="$run $first_tier$(toolchain gdb gdb-minimal)" ;;
cell-tests) shift; wanted=$(packages TEST_DEBS "$@") ;;
test) wanted="$everything $test" ;;
test-all) wanted="$everything $test $test_all $onnx $wasm $(languages)" ;;
bench) wanted="$everything $bench $(languages)" ;;
search) wanted="$everything postgresql python3-xapian" ;;
replicas) wanted="$everything postgresql go-dqlite jq" ;;
deb) wanted="build-essential git debhelper po-debconf $build_depends" ;;
oci) wanted=$oci ;;
check-oci) wanted="$everything $test $oci qemu-system-x86" ;;
check-deb) wanted="debootstrap debian-archive-keyring git" ;;
check-cron) wanted="$everything python3-venv" ;;
check-models) wanted="$everything $test python3-venv$(toolchain node nodejs)$(toolchain npm npm)" ;;
check-web) wanted="$everything $test $wasm chromium python3-venv$(toolchain node nodejs)$(toolchain npm npm)" ;;
check-chain) wanted="$everything $test$(toolchain node nodejs)$(toolchain npm npm)" ;;
check-conduit) wanted="$everything $test$(toolchain node nodejs)$(toolchain npm npm)" ;;
check-oidc) wanted="$everything $test chromium$(toolchain mvn maven)$(toolchain node nodejs)$(toolchain npm npm)" ;;
check-stream) wanted="$everything $test nats-server kcat$(toolchain java default-jre-headless)$(toolchain mvn maven)" ;;
check-shop) wanted="$everything $test chromium fonts-lato redis-server$(toolchain node nodejs)$(toolchain npm npm)
	$(toolchain java default-jre-headless)$(toolchain mvn maven)" ;;
check-django) wanted="$everything $test python3-venv" ;;
check-services) wanted="$everything $test python3-venv nginx memcached pebble chromium$(toolchain node nodejs)$(toolchain npm npm)" ;;
check-avro) wanted="$everything $test python3-venv$(toolchain java default-jre-headless)$(toolchain mvn maven)" ;;
check-ml) wanted="$everything $test $onnx python3-venv wrk" ;;
check-bft) wanted="$everything $test" ;;
check-growth) wanted="$everything $test lmdb-utils" ;;
check-influx) wanted="$everything $test influxdb" ;;
check-ai) wanted="$everything $test python3-venv" ;;
check-payment) wanted="$everything $test python3-venv" ;;
check-prometheus) wanted="$everything $test prometheus" ;;
check-aarch64) wanted="$everything $test gcc-aarch64-linux-gnu libc6-dev-arm64-cross cpio
	qemu-user-static qemu-system-arm" ;;
check-cache) wanted="$everything $test redis-server" ;;
check-train) wanted="$everything $test python3-pip python3-sklearn python3-xgboost" ;;
check-mongo) wanted="$everything $test python3-pymongo" ;;
check-nginx) wanted="$everything $test nginx wrk" ;;
check-varnish) wanted="$everything $test varnish varnish-modules" ;;
check-patroni) wanted="$everything $test patroni python3-etcd etcd-server etcd-client" ;;
*) usage >&2; exit 2 ;;
esac

# shellcheck disable=SC2086 # the list is words
chosen=$(choose $wanted)
if $lists; then
	echo "$chosen"
	exit 0
fi

case ${1:-run} in
# The other languages work without these, so go on.
test-all | bench) sh ../scripts/check-toolchain.sh go rust java maven || true ;;
check-bft | check-growth | check-payment | check-services) sh ../scripts/check-toolchain.sh go ;;
esac

# Debian lacks the library of the cell collab. The sets with cbindgen build it, last.
finish() {
	echo "$chosen" | grep -qx cbindgen || exit 0
	! $dry || yffi_options="$yffi_options -n"
	# shellcheck disable=SC2086 # words
	sh ../scripts/install-yffi.sh $yffi_options
	exit
}

if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
	echo "install-deps: no apt-get here; please see to it that you have what Debian calls:" >&2
	echo "$chosen" | fmt >&2
	echo 'install-deps: "man man/cell-install.7" has the names for Fedora and Arch' >&2
	finish
fi

# absent PACKAGE...: those that are not installed, each after a space
absent() {
	# One query for all: a package that dpkg does not know is simply not in the answer.
	present=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' "$@" 2>/dev/null |
		sed -n 's/^installed //p') || true
	for package; do
		printf '%s\n' "$present" | grep -qx "$package" || printf ' %s' "$package"
	done
}

# shellcheck disable=SC2086 # the list is words
missing=$(absent $chosen)
[ -n "$missing" ] || finish
if $dry; then
	printf '%s\n' "$missing" | tr ' ' '\n' | sed 1d
	exit 1
fi

sudo=
if [ "$(id -u)" -ne 0 ]; then
	sudo=sudo
	command -v sudo >/dev/null || {
		echo "install-deps: not root and no sudo; as root: apt-get install$missing" >&2
		exit 1
	}
fi
log=$(mktemp)
trap 'rm -f "$log"' EXIT
trap 'exit 130' INT TERM

# apt says a lot; it is of interest only when something went wrong.
run() {
	# shellcheck disable=SC2086 # no sudo is no word
	$sudo env DEBIAN_FRONTEND=noninteractive "$@" >"$log" 2>&1 </dev/null || {
		cat "$log" >&2
		echo "install-deps: failed: $*" >&2
		exit 1
	}
}

# A new machine has no package lists before this, so choose again.
run apt-get update -q
# shellcheck disable=SC2046,SC2086 # the lists are words
missing=$(absent $(choose $wanted))
echo "install-deps: installing$missing (a minute or two)"
# shellcheck disable=SC2086 # the list is words
run apt-get install -q -y --no-install-recommends $missing

# Debian starts these services, etcd without a password. The tests start their own, so stop new ones.
for package in $missing; do
	case $package in
	etcd-server) service=etcd ;;
	pgbouncer | patroni | nginx | prometheus | redis-server | varnish) service=$package ;;
	nats-server) service=$package; [ -d /run/systemd/system ] || continue ;; # it has only a unit
	*) continue ;;
	esac
	if [ -d /run/systemd/system ]; then
		run systemctl disable --now "$service"
	else
		run invoke-rc.d "$service" stop
		run update-rc.d "$service" disable
	fi
done
finish

#!/usr/bin/env bash
# The latency of other requests while 50 users log in at once.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/logins.sh [-h] [-n ROUNDS]

Sends 50 logins at once, ROUNDS times (10). Meanwhile one client asks another cell's route and
/auth/me in turn. Prints their latencies beside those of the idle node, and auth's peak memory.
TXT
}

rounds=10
while getopts hn: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/http"

trap node_stop EXIT
NODE_NAME=bench$$ node_start
mkdir -p "$dir/bench/web"
chmod 755 "$dir/bench" "$dir/bench/web"
MANIFEST='[sandbox]\nfiles = web' http_app bench "$CELL_TOP/tests/bench/http_cell.c" -O2
cell -q http add auth >/dev/null
for i in {1..50}; do
	cell -q auth add "user$i" <<<"password of $i"
done
python3 "$CELL_TOP/tests/bench/logins.py" "${url#*//}" "$(cell -q auth key user1)" "$rounds"
awk '$1 == "VmHWM:" { printf "peak memory of auth: %.0f MiB\n", $2 / 1024 }' "/proc/$(node_pids auth)/status"

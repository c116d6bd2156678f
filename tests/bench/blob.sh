#!/usr/bin/env bash
# Downloads by signed address, beside nginx.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/blob.sh [-h] [-n ROUNDS] [-t SECONDS] [SIZE...]

Downloads one object of each SIZE (4K 64K 1M 64M) with wrk, over 16 connections on loopback. Cell
and nginx take turns. Prints the median MiB/s of each. The row "first" has the first download of
a new object of the last SIZE, with curl. The row "many" goes through 2,000 objects of 4 KiB.

  -n ROUNDS   (5)
  -t SECONDS  of one turn (2)
TXT
}

die() {
	echo "blob.sh: $*" >&2
	exit 1
}

rounds=5 seconds=2
while getopts hn:t: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) seconds=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
[ $# -gt 0 ] || set -- 4K 64K 1M 64M

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH:/usr/sbin
hash wrk nginx || die "run make bench-blob"
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/integration/blob/links"
load "$CELL_TOP/tests/bench/servers"

nginx_run() { nginx_exec "listen $1; root $work/files;"; }

finish() {
	[ -z "${pids[nginx]:-}" ] || { kill "${pids[nginx]}"; wait "${pids[nginx]}"; }
	[ -z "${core:-}" ] || node_stop
	rm -rf "$work"
}

# repeat URL [FILE-OF-PATHS], one URL: bytes a second
repeat() { wrk -t 1 -c 16 -d "$seconds" -s rate.lua "$@" | grep -xE '[0-9]+' || die "requests to $1 failed"; }
one() { curl -fsS --noproxy '*' -o /dev/null -w '%{speed_download}\n' "$1"; }

median() { sort -n "$1" | sed -n "$(((rounds + 1) / 2))p"; }

# row TITLE FUNCTION SIZE
row() {
	local round link
	link=$url$(down "$3")
	for ((round = 0; round < rounds; round++)); do
		[ "$2" = repeat ] || store "$3"
		"$2" "$link" >>cell.rates
		"$2" "${urls[nginx]}/$3" >>nginx.rates
	done
	report "$1"
}

# row_of_many SIZE
row_of_many() {
	local round
	head -c "$1" /dev/urandom >"files/$1"
	put_many 2000 "files/$1" >cell.paths
	head -c $((2000 * $(wc -c <"files/$1"))) /dev/urandom | split -a 3 -b "$1" - files/many-
	find files -name 'many-*' -printf '/%f\n' >nginx.paths
	for ((round = 0; round < rounds; round++)); do
		repeat "$url" cell.paths >>cell.rates
		repeat "${urls[nginx]}" nginx.paths >>nginx.rates
	done
	report many
}

report() {
	local cell nginx
	cell=$(median cell.rates) nginx=$(median nginx.rates)
	printf '%-6s %8d %8d %5d %%\n' "$1" $((cell >> 20)) $((nginx >> 20)) $((100 * cell / nginx))
	rm ./*.rates
}

store() { [ "$(put "$1" "files/$1")" = 201 ] || die "the upload of $1 failed"; }

work=$(mktemp -d)
trap finish EXIT
umask 022
chmod 755 "$work"
cd "$work"
mkdir files
cat >rate.lua <<'LUA'
function init(args)
	if not args[1] then return end
	local all, at = {}, 0
	for path in io.lines(args[1]) do all[#all + 1] = wrk.format("GET", path) end
	request = function()
		at = at % #all + 1
		return all[at]
	end
end

function done(run)
	if run.errors.status + run.errors.read == 0 then
		print(string.format("%.0f", run.bytes * 1e6 / run.duration))
	end
end
LUA
NODE_NAME=bench$$ node_start
links_start
peer_start nginx nginx_run
printf '%-6s %8s %8s %7s\n' MiB/s cell nginx share
for size; do
	head -c "$size" /dev/urandom >"files/$size"
	store "$size"
	for _ in first second; do
		http_get "$(down "$size")" | cmp - "files/$size"
	done
	row "$size" repeat "$size"
done
row first one "$size"
row_of_many 4K

#!/bin/sh
# What a guard adds to a call, beside golang-jwt checking each request.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/guards.sh [-h] [-n ROUNDS]

Takes turns with plain calls, guarded calls and golang-jwt, ROUNDS times (9). Prints the medians.
TXT
}

rounds=9
while getopts hn: option; do
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done

cd "$(dirname "$0")/../.."
O=${O:-build}
times=$(mktemp)
trap 'rm -f "$times"' EXIT

for _ in $(seq "$rounds"); do
	for kind in plain guarded; do
		line=$(CELL_LOG=warn "$O/tests/bin/guard_loop" 2000000 128 "$kind")
		echo "$kind ${line##* }"
	done
	line=$("$O/tests/bench/conduit-go" tokens)
	echo "jwt $line"
done >"$times"

median() {
	sed -n "s/^$1 //p" "$times" | sort -n | sed -n "$(((rounds + 1) / 2))p"
}

awk -v plain="$(median plain)" -v guarded="$(median guarded)" -v jwt="$(median jwt)" 'BEGIN {
	printf "a plain call, 128 in flight   %6.0f ns\n", plain
	printf "a guarded call                %6.0f ns, %.0f more (target: under 30)\n", guarded, guarded - plain
	printf "golang-jwt checks a token     %6.0f ns\n", jwt
}'

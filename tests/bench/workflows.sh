#!/usr/bin/env bash
# Steps a second of jobs::workflow, beside Temporal's development server.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/workflows.sh [-h] [-n WORKFLOWS] [-t SECONDS]

Runs workflows of five steps that do nothing. Cell runs WORKFLOWS (5000), 64 at a time, and syncs
each step to the disk. Temporal keeps its database in memory. It runs for SECONDS (10) with 8 at
a time, and again with 64; the better result counts.
The first run takes Temporal from conda-forge with micromamba, and its SDK with pip.
TXT
}

n=5000 seconds=10
while getopts hn:t: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) n=$OPTARG ;;
	t) seconds=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH:$CELL_BUILD/temporal/bin
venv=$CELL_BUILD/temporal/venv
command -v temporal >/dev/null ||
	micromamba create -qy -p "$CELL_BUILD/temporal" -c conda-forge temporalio-cli ||
	{ echo 'bench-workflows needs temporal or micromamba in PATH' >&2; exit 1; }
"$venv/bin/python" -c 'import temporalio' 2>/dev/null ||
	{ python3 -m venv "$venv" && "$venv/bin/pip" -q install temporalio; }

# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/integration/jobs/shop"

server=
trap '[ -z "$server" ] || kill "$server"; node_stop' EXIT
NODE_NAME=bench$$ node_start
load_run -O2

race() { cell call --timeout 10m load Race "{\"kind\": \"idle\", \"from\": $1, \"n\": $2}" >/dev/null; }
race 0 20
begun=${EPOCHREALTIME/./}
race 20 "$n"
ours=$((5 * n * 1000000 / (${EPOCHREALTIME/./} - begun)))

port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
HOME=$dir temporal server start-dev --headless --ip 127.0.0.1 --port "$port" >"$dir/temporal.log" 2>&1 &
server=$!
theirs=$("$venv/bin/python" -B "$CELL_TOP/tests/bench/workflows_temporal.py" "127.0.0.1:$port" "$seconds")
kill "$server"
wait "$server" || true
server=

printf '%-34s %8s\n' '' steps/s Cell "$ours" "Temporal's development server" "$theirs"
awk -v a="$ours" -v b="$theirs" 'BEGIN { printf "Cell is %.1f times as fast\n", a / b }'

#!/usr/bin/env bats
# A shop on three servers sells during a backup, and during another of ten times the data.
# MB is the data of the first. The figures go to the file RESULTS.
# shellcheck disable=SC2154 # the libraries set them

load ../integration/backup/mesh

setup_file() { shop_build "$CELL_TOP/tests/integration/backup/customers.c" "$BATS_TEST_DIRNAME/backup_load.c"; }
setup() {
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
	shop_deploy
	for i in 1 2 3; do
		until_so 60 web $i /key
		doors[i]=$(mesh_on $i cell http address)
	done
	filled=0 sold=200
}
teardown() { mesh_stop; }

# post PATH ID: prints the milliseconds. The servers take turns.
post() {
	local s
	s=$(curl -fsS --noproxy '*' --max-time 60 -o /dev/null -w '%{time_total}' "${doors[$2 % 3 + 1]}$1" --json "{\"id\": $2}") || return
	echo $((10#${s/./} / 1000))
}

outbox_is_empty() { [ "$(cell outbox list shop --json | jq ".entries | length")" = 0 ]; }

fill_to() {
	while ((filled < $1 / 2)); do
		until_so 120 post /fill $((++filled))
	done
	until_so 300 outbox_is_empty
}

# sale: one order and its receipt. Adds a line with both times to the file `sales`.
sale() {
	local request_ms receipt_ms
	((++sold))
	request_ms=$(post /sales $sold)
	receipt_ms=$(post /receipts $sold)
	echo "$request_ms $receipt_ms" >>sales
}

figures() {
	awk -v what="$1" -v machine="$(cut -d ' ' -f 1 /proc/loadavg)" '
		$1 > request { request = $1 } $2 > receipt { receipt = $2 }
		END { printf "%s: %d sales; longest request %d ms, receipt %d ms; load %s\n", what, NR, request, receipt, machine }' sales >>"${RESULTS:-/dev/stdout}"
}

# measure MB: sets backup_ms, and leaves the sales during the backup in `sales`
measure() {
	local began_ms backup
	fill_to "$1"
	sale
	: >sales
	for _ in {1..30}; do
		sale
	done
	figures "$1 MB, no backup"
	: >sales
	began_ms=$(date +%s%3N)
	cell -q backup --mesh --force mesh.tar 3>&- &
	backup=$!
	while kill -0 $backup 2>/dev/null; do
		sale
	done
	wait $backup
	backup_ms=$(($(date +%s%3N) - began_ms))
	figures "$1 MB, a backup of $(du -m mesh.tar | cut -f 1) MB in $backup_ms ms"
}

@test "with ten times the data, no request and no receipt waits for a backup" {
	measure "${MB:-20}"
	n_small=$(wc -l <sales)
	measure $((${MB:-20} * 10))
	# A sale that waited for the backup would take a good part of its time, and be the only one.
	[ "$(wc -l <sales)" -gt "$n_small" ]
	[ -z "$(awk -v limit=$((backup_ms / 4)) '$1 + $2 > limit' sales)" ]
}

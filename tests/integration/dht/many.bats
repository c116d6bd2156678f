#!/usr/bin/env bats
# A DHT of 100 processes, each with an address of its own.
#
# runs alone: its nodes give each other up after a second without a CPU

load "$CELL_TOP/tests/lib/dht"

# A story of 100 nodes takes its time.
BATS_TEST_TIMEOUT=$((${BATS_TEST_TIMEOUT:-120} * 2))

NODES=100
REPUBLISH_S=4
# Random ids may lie so close to the key that a writer suspects an attack, and stores on up to 80
# nodes. Of these ids, the 20 closest are spread over a quarter of all distances.
DHT_SEED=19

teardown() { dht_stop; }

# has_holders N: whether at least N nodes have a value; they are left in $holders
has_holders() {
	local i
	holders=()
	for i in "${!cores[@]}"; do
		stat_is "$i" values 1 && holders+=("$i")
	done
	[ "${#holders[@]}" -ge "$1" ]
}

# all_give NAME VALUE [FIRST LAST]: every live node of that range gets it
all_give() {
	local i
	for i in "${!cores[@]}"; do
		[ "$i" -lt "${3:-1}" ] || [ "$i" -gt "${4:-$NODES}" ] || gives "$i" "$1" "$2" || return 1
	done
}

# one_of FIRST LAST: a live node of that range
one_of() { printf '%s\n' "${!cores[@]}" | awk -v a="$1" -v b="$2" '$1 >= a && $1 <= b { print; exit }'; }

@test "a value reaches all, outlives its 20 holders, and a partition" {
	dht_namespace
	DHT_CONF=$'refresh = 30s\nrepublish = '$REPUBLISH_S's' dht_start $NODES
	run on 50 dht put k first
	echo "$output"
	[ "$output" = "stored on 20 nodes, sequence 1" ]
	all_give k first

	# There may be more: a node that a closer one has replaced keeps its copy for an interval.
	until_so 10 has_holders 20
	first=("${holders[@]}")
	for i in "${first[@]:1}"; do
		dht_kill "$i"
	done
	# The promise is about time: an interval, and the second that it takes to give the dead up.
	sleep $((REPUBLISH_S + 2))
	dht_kill "${first[0]}"
	[ "$(on "$(one_of 1 $NODES)" dht get k)" = first ]
	# Peers that still name the dead hide some live nodes from the first republication.
	until_so 40 has_holders 20

	half=127.$((1 + $$ % 250)).1.1-127.$((1 + $$ % 250)).50.1
	$NODE_IN nft -f - <<-NFT
		table ip parted {
			chain in {
				type filter hook input priority 0;
				ip saddr $half ip daddr != $half drop
				ip saddr != $half ip daddr $half drop
			}
		}
	NFT
	left=$(one_of 1 50) right=$(one_of 51 $NODES)
	on "$left" dht put k left &
	on "$right" dht put k middle
	wait $!
	on "$right" dht put k right
	gives "$left" k left
	gives "$right" k right
	$NODE_IN nft delete table ip parted
	until_so 60 all_give k right
}

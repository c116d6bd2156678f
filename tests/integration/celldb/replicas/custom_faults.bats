#!/usr/bin/env bats
# Carts of a custom table through kills and partitions. `make check-carts` has 100 FAULTS.
# shellcheck disable=SC2154 # variables of the helpers

load cart

teardown() { replicas_stop; }

# shop_all ROUND: each node adds items, in the background. A kill may stop that.
shop_all() {
	local i
	shoppers=()
	for i in 1 2 3; do
		mesh_begin "$i" ./cart shop $(($1 * 1000 + i * 100)) 24 >>"acknowledged.$i" 2>>stopped
		shoppers+=("$begun")
	done
}

# A partition lasts until the next one, so kills also happen within it.
fault() {
	local i=$((1 + RANDOM % 3)) what=celldb
	case $(($1 % 3)) in
	1)
		[ -z "${parted:-}" ] || mesh_around "$parted" heal
		mesh_around "$i" cut
		parted=$i
		;;
	*)
		((RANDOM % 3)) || what=node
		replicas_kill "$i" "$what"
		replicas_revive "$i" "$what"
		;;
	esac
}

# lost_on I: the acknowledged items that node I lacks
lost_on() {
	cart_on "$1" each >carts
	comm -23 <(sort acknowledged.*) <(cut -d: -f2 carts | xargs -n 1 | sort) | xargs
}

all_have_all() {
	local i
	until_so 120 carts_agree
	for i in 1 2 3; do
		[ "$(lost_on "$i")" = "" ] || { echo "node $i lacks $(lost_on "$i")"; return 1; }
		cmp carts <(cart_on 1 each)
	done
}

@test "carts keep every acknowledged item through kills, partitions, a backup and a restore" {
	local i round faults=${FAULTS:-6}
	RANDOM=${SEED:-1}
	mesh_apart=unrecorded cart_start 3
	for ((round = 1; round <= faults; round++)); do
		shop_all "$round"
		fault "$round"
		mesh_await "${shoppers[@]}" || true
	done
	shop_all "$round"
	mesh_await "${shoppers[@]}"
	mesh_around "$parted" heal
	all_have_all
	echo "# $faults faults, $(cat acknowledged.* | wc -l) items, $(wc -l <stopped) stopped shoppers" >&3
	# The last partition has left several versions, and the backup must have them all.
	[ "$(db_on 1 scan cart --json | wc -l)" -gt "$(db_on 1 count cart)" ]

	db_on 2 -q backup all.backup
	for i in 1 2 3; do
		celldb_off "$i"
		rm -r "${home[i]}/state/celldb"
	done
	db_on 3 restore all.backup
	for i in 1 2 3; do
		celldb_on "$i"
		cart_on "$i" each >/dev/null
	done
	all_have_all

	cart_on 1 shop 0 4 >>acknowledged.1
	all_have_all
	[ "$(db_on 2 scan cart --json | wc -l)" -eq 4 ]
}

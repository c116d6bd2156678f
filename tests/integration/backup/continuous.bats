#!/usr/bin/env bats
# A shop on three servers has a continuous backup, and loses them under load.
# shellcheck disable=SC2154 # the libraries set them

export BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:+$((BATS_TEST_TIMEOUT * 3))}

load mesh

setup_file() { shop_build "$BATS_TEST_DIRNAME/customers.c"; }
setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR"
	servers_new 1 2 3
	shop_deploy
	for i in 1 2 3; do
		until_so 60 web $i /key
	done
}
teardown() {
	touch "$BATS_TEST_TMPDIR/enough"
	mesh_stop
}

# sell I: at node I until it is enough. The file `sold` has the time and the id of each sale.
sell() {
	local id=$(($1 * 100000 + 100)) url
	url=$(cell http address)
	until [ -e enough ]; do
		if curl -fs --noproxy '*' --max-time 20 -o /dev/null "$url/sales" --json "{\"id\": $((++id))}"; then
			echo "$(date +%s%3N) $id" >>sold
		fi
		sleep 0.3 # the pace of the customers
	done
}

# shipped_since MS: a round of changes has all that was acknowledged by then
shipped_since() { [ "$(cat saves/continuous-*.json 2>/dev/null | jq -s 'map(.last_ms) | max // 0')" -gt $(($1 + 1000)) ]; }
shipped_now() { until_so 120 shipped_since "$(date +%s%3N)"; }
has_sales() { [ "$(wc -l <sold)" -ge "$1" ]; }
sell_more() { until_so 120 has_sales $(($(wc -l <sold) + $1)); }

billed_once() {
	local purchases
	purchases=$(column purchase id)
	[ "$(column parcel id)" = "$purchases" ] || return
	[ "$(column bill purchase)" = "$purchases" ]
}
is_forgotten() { [[ $(cell db get shop/customer "$1" --json 2>&1) != *"$1@example.org"* ]]; }

@test "each order older than a minute is back, with its file and its personal data" {
	cell -q backup --mesh --every 1d --continuous saves
	until_so 120 compgen -G 'saves/continuous-*.json'
	web 1 /sales --json '{"id": 7}'
	touch sold
	for i in 2 3; do
		mesh_begin $i sell $i
		sellers+=("$begun")
	done
	sell_more 10
	shipped_now
	cell security forget --yes shop/customer:7

	# The server with the schedule is lost first, and with it some leads.
	mesh_kill 1
	servers_at 2
	sell_more 10
	shipped_now
	sell_more 5
	destroyed_ms=$(date +%s%3N)
	mesh_kill 2 3
	touch enough
	mesh_await "${sellers[@]}"
	for i in 1 2 3; do
		rm -r "${home[i]}"
		unset 'cores[i]' 'home[i]'
	done
	# Only the first backup is a full one, and it has no order.
	[ "$(find saves -maxdepth 1 -name '*.tar' | wc -l)" = 1 ]
	shipped_ms=$(jq .last_ms saves/continuous-*.json)
	((destroyed_ms - shipped_ms < 60000))

	servers_new 4 5 6
	run -0 cell restore --to now saves
	[[ $output == *"only as new as the full backup"*"local and gossip tables"* ]]
	awk -v ms=$((shipped_ms - 1000)) '$1 < ms { print $2 }' sold | sort >expected
	[ "$(wc -l <expected)" -ge 20 ]
	[ -z "$(comm -23 expected <(column purchase id | sort))" ]
	column purchase id | grep -vx 7 >ids
	[ "$(column customer email | grep -vx null | sort)" = "$(sed 's/$/@example.org/' ids | sort)" ]
	for id in $(<ids); do
		[ "$(cell blob get shop/invoices "$id")" = "$id@example.org" ]
	done
	is_forgotten 7
	web 5 /sales --json '{"id": 1}'
	until_so 60 billed_once
}

waits_for_lock() { grep -q -- "-> FLOCK.*:$(stat -c %i "$1") " /proc/locks; }
streams() {
	local i
	for i in 1 2 3; do
		mesh_on $i cell ps --json | jq -c '.. | objects | select(.cell == "stream") | .pid'
	done
}

@test "however long a backup takes, no request and no receipt waits for it" {
	web 1 /sales --json '{"id": 1}'
	until_so 60 billed_once
	before=$(streams)
	[ -n "$before" ]

	# The backup stands still at this lock, after its snapshots.
	exec {lock}>>"${home[1]}/state/registry.paused"
	flock $lock
	cell -q backup --mesh mesh.tar 3>&- {lock}>&- &
	backup=$!
	until_so 120 waits_for_lock "${home[1]}/state/registry.paused"
	for i in 1 2 3; do
		web $i /sales --json "{\"id\": 1$i}"
	done
	until_so 60 billed_once
	exec {lock}>&-
	wait $backup
	[ "$(streams)" = "$before" ]
}

#!/usr/bin/env bats
# The cell dht and its command, on up to four nodes.

load "$CELL_TOP/tests/lib/dht"
load "$CELL_TOP/tests/lib/clock"

setup() { cd "$BATS_TEST_TMPDIR" || return; }

teardown() {
	[ -z "${helpers[*]}" ] || kill "${helpers[@]}" 2>/dev/null || true
	dht_stop && clock_stop
}

# beside FILE I WORD...: `cell dht WORD...` on node I, in the background
beside() {
	: >"$1"
	CELL_RUNDIR=$dir/$2 cell dht "${@:3}" >>"$1" 2>&1 3>&- &
	helpers+=($!)
}

dht_pid() { on "$1" ps --json dht | jq '.instances[0].pid'; }
is_unhealthy() { ! on "$1" health dht >/dev/null 2>&1; }
# lists I NAME NODES: `cell dht find NAME` on node I shows so many
lists() { [ "$(on "$1" dht find "$2" --json | jq '.providers | length')" = "$3" ]; }

@test "a lone node stores values, keeps them over kill -9, and opens no port" {
	dht_up 1
	[ "$(on 1 dht put my-key my-value)" = "stored on 1 node, sequence 1" ]
	kill -9 "$(dht_pid 1)"
	until_so 20 gives 1 my-key my-value
	refused 3 "'nothing': not found (this node has joined no DHT)" 1 get nothing
	[ -z "$(ss -Huanp | grep "pid=$(dht_pid 1),")" ]
	[ "$(on 1 dht --json | jq -r .address)" = "" ]
	on 1 health dht
}

@test "the id is the SHA-1 of the key, and both last" {
	dht_up 1
	before=$(on 1 dht --json | jq -c '[.id, .key]')
	[ "$(jq -r '.[1][8:] + "="' <<<"$before" | basenc -d --base64url | sha1sum)" = "$(jq -r '.[0]' <<<"$before")  -" ]
	dht_down 1
	dht_up 1
	[ "$(on 1 dht --json | jq -c '[.id, .key]')" = "$before" ]
}

@test "shared, owned and immutable values are read on other nodes" {
	dht_start 3
	[ "$(on 2 dht put k one)" = "stored on 3 nodes, sequence 1" ]
	[ "$(on 3 dht put k two)" = "stored on 3 nodes, sequence 2" ]
	gives 1 k two
	owner=$(on 2 dht put --mine k own --json | jq -r .owner)
	on 3 dht put --mine k other
	[ "$(on 3 dht get k --owner "$owner")" = own ]
	gives 3 k two
	head -c 1000 /dev/urandom >bytes
	hash=$(on 1 dht put --immutable <bytes)
	[ "$hash" = "$(b2sum -l 160 <bytes | cut -d' ' -f1)" ]
	on 2 dht get --immutable "${hash^^}" | cmp - bytes
	on 2 dht get --immutable "$hash" --json | jq -r .value_base64 | base64 -d | cmp - bytes
	[ "$(on 1 dht delete k)" = "deleted on 3 nodes, sequence 3" ]
	refused 3 "'k': not found" 2 get k
	refused 3 "'k': not found" 2 delete k
	on 2 dht put k again --if-sequence 0
	refused 7 "'k': the sequence number is 4, not 3" 1 put k late --if-sequence 3
	[ "$(on 1 dht peers --json | jq -r '.peers[].address' | sort)" = "$(printf '%s\n' "${address[@]:2}" | sort)" ]
	[ "$(on 1 dht ping "${address[2]}" --json | jq .id)" = "$(on 2 dht --json | jq .id)" ]
}

@test "watch shows a value come, change and expire" {
	dht_start 2
	beside seen 2 watch k --interval 100ms --limit 4
	until_so 20 has_lines seen 1
	on 1 dht put k $'a\tb'
	until_so 20 has_lines seen 2
	on 1 dht put k short --ttl 3s
	wait "${helpers[0]}"
	[ "$(cat seen)" = $'absent\n1\ta\\tb\n2\tshort\nabsent' ]
	refused 3 "not found" 2 get k --fresh
}

@test "of 100 writers that compare, one wins each round" {
	dht_start 4
	for round in 0 1; do
		seq 100 | xargs -P 100 -I@ sh -c 'CELL_RUNDIR=$0/$((@ % 4 + 1)) cell -q dht put k @ --if-sequence $1 2>/dev/null
			echo $? @' "$dir" "$round" >results
		[ "$(grep -c '^0 ' results)" -eq 1 ]
		[ "$(grep -c '^7 ' results)" -eq 99 ]
		gives 3 k "$(sed -n 's/^0 //p' results)"
	done
}

@test "mistakes are named, and change nothing" {
	dht_up 1
	refused 2 "a value has at most 1000 bytes, not 1001" 1 put k "$(printf %01001d 0)"
	refused 2 "a name has 1 to 255 bytes, not 0" 1 get ""
	refused 2 "NAME is missing" 1 put
	refused 2 "--ttl must be whole seconds from 1s to 168h" 1 put k v --ttl 169h
	refused 2 "--ttl must be whole seconds" 1 put k v --ttl 1500ms
	refused 2 "'abc' is not a hash" 1 get --immutable abc
	refused 2 "'abc' is not a key" 1 get k --owner abc
	refused 2 "'127.0.0.1:99999' is not an address" 1 bootstrap 127.0.0.1:99999
	refused 2 "0.0.0.0:7511 cannot be a node" 1 bootstrap 0.0.0.0
	refused 1 "this node has joined no DHT" 1 ping 127.0.0.1
	refused 3 "no node announces 'x'" 1 find x
	dht_up 2
	dht_join 2
	refused 4 "cannot listen at ${address[2]}" 1 bootstrap --listen "${address[2]}"
	refused 2 "${address[2]} is this node" 2 bootstrap "${address[2]}"
	dht_down 2
	refused 4 "no DHT node answers at ${address[2]}" 1 bootstrap "${address[2]}"
	[ "$(on 1 dht --json | jq -r .address)" = "" ]
	[ ! -e "$dir/1/state/dht/joined" ]
	run on 1 call dht put '{"key": {"name": "k", "owner": "'"$(head -c 32 /dev/zero | base64)"'"}}'
	[[ $output == *PERMISSION_DENIED* ]]
}

@test "a node that has lost all its peers is unhealthy, until one is back" {
	dht_start 2
	dht_kill 1
	[ "$(on 2 dht put k v)" = "stored on 1 node, sequence 1" ]
	until_so 20 is_unhealthy 2
	run on 2 health dht
	[[ $output == *"no peer of the DHT answers"* ]]
	refused 3 "(this node has no peers)" 2 get nothing
	dht_up 1
	until_so 30 on 2 health dht
	until_so 20 stat_is 1 values 1
}

@test "a wrong clock is named by put, get and health" {
	dht_start 1
	clock_start
	CELL_RUNDIR=$dir/3 clock_set -2h dht
	dht_up 3
	dht_join 3 "${address[1]}"
	refused 4 "no other node has stored it: this machine's clock is 2h 0m behind" 3 put k v
	refused 3 "clock is 2h 0m behind that of its only peer" 3 get nothing
	on 3 health dht
	dht_up 2
	dht_join 2 "${address[1]}"
	until_so 20 is_unhealthy 3
	run on 3 health dht
	[[ $output == *"clock is 2h 0m behind those of 2 peers"* ]]
	refused 0 "clock is 2h 0m behind" 3 put k v --ttl 3h
	gives 1 k v
	on 1 health dht
	on 2 health dht
}

@test "a node joins again at its start, also without its bootstrap node; leave ends that" {
	dht_start 3
	until_so 20 stat_is 3 peers 2
	on 1 dht put k v
	dht_down 3
	dht_down 1
	dht_up 3
	until_so 20 eval 'on 3 ps | grep -q "dht  *ready"'
	until_so 20 stat_is 3 peers 1
	[ "$(on 3 dht --json | jq -r .address)" = "${address[3]}" ]
	on 3 dht leave
	gives 3 k v
	dht_down 3
	dht_up 3
	[ "$(on 3 dht --json | jq -c '[.address, .peers]')" = '["",0]' ]
}

@test "a node whose port is taken says so, and listens once it is free" {
	dht_start 1
	dht_down 1
	dht_up 2
	on 2 dht bootstrap --listen "${address[1]}"
	dht_up 1
	until_so 20 eval '[[ $(on 1 health dht 2>&1) == *"cannot listen at ${address[1]}"* ]]'
	on 2 dht leave
	until_so 20 on 1 health dht
	[ "$(on 1 dht --json | jq -r .address)" = "${address[1]}" ]
}

@test "dht.conf joins a node, however it was saved, and a mistake in it is shown" {
	dht_start 1
	dht_up 2
	dht_conf 2 "listen = 127.0.0.1:0" "bootstarp = ${address[1]}"
	run on 2 run dht
	[[ $output == *"dht.conf:3:1: unknown key 'bootstarp'; did you mean 'bootstrap'?"* ]]
	printf '[dht]\r\nlisten = 127.0.0.1:0\r\nbootstrap = %s\r\n' "${address[1]}" |
		iconv -t utf-16 >"$dir/2/state/dht/dht.conf"
	on 2 run dht
	until_so 20 stat_is 2 peers 1
	refused 1 "dht.conf makes this node join" 2 leave
}

@test "IPv6 and IPv4 nodes meet at one that has both" {
	dht_namespace
	for i in 1 2 3; do dht_up $i; done
	on 1 dht bootstrap --listen '[::]:7000'
	on 2 dht bootstrap '[::1]:7000'
	on 3 dht bootstrap 127.0.0.9:7000
	until_so 20 stat_is 1 peers 2
	[ "$(on 1 dht put k v)" = "stored on 3 nodes, sequence 1" ]
	[ "$(on 2 dht put k six)" = "stored on 2 nodes, sequence 2" ]
	gives 3 k six
}

@test "a full store refuses new values, and still replaces and deletes" {
	DHT_CONF='max-size = 1M' dht_up 1
	on 1 dht put first v
	run python_on 1 <<-'PY'
		for i in range(5000):
		    client.put(value=b"%01000d" % i)
	PY
	[[ $output == *"no node has room"* ]]
	on 1 dht put first w
	on 1 dht delete first
}

# python_on I: run the program on stdin on node I, with a generated client
python_on() {
	on "$1" generate dht --language python --output dht.py
	{ printf 'from dht import *\nclient = DhtClient()\n'; cat; } |
		CELL_RUNDIR=$dir/$1 PYTHONPATH=$CELL_TOP/clients/python/src /usr/bin/python3 -B -
}

@test "a Python program publishes a value and finds it on another node" {
	dht_start 2
	[ "$(python_on 1 <<<'print(client.put(key=Key(name="py"), value=b"hi", ttl_s=60).copies)')" = 2 ]
	[ "$(python_on 2 <<<'print(client.get(key=Key(name="py")).value.decode())')" = hi ]
}

@test "a name stays listed until its last announcer on the node has ended" {
	dht_start 2
	beside a 1 announce svc $'\033[2Jdata'
	beside b 1 announce svc $'\033[2Jdata'
	beside c 2 announce svc
	for it in a b c; do until_so 20 grep -qx 'announced on 2 nodes' $it; done
	lists 2 svc 2
	[[ $(on 2 dht find svc) == *"dht1-$$ "*'\x1b[2Jdata'* ]]
	kill -9 "${helpers[0]}"
	# The other one takes over.
	until_so 20 has_lines b 2
	lists 2 svc 2
	kill -9 "${helpers[1]}"
	until_so 20 lists 2 svc 1
}

@test "dht::announce lists a service while it is healthy, also after dht has restarted" {
	dht_start 2
	chmod 755 "$dir"
	mkdir -p "$dir/app/.cell" && cd "$dir/app"
	cp "$CELL_TOP"/tests/integration/dht/tax.* .
	echo 'macro = macro' >>"$dir/1/node.conf"
	dht_down 1
	dht_up 1
	export CELL_RUNDIR=$dir/1
	sed 's/"1h"/"1s"/' tax.c >wrong.c
	run cellc -std=gnu2x -I"$CELL_BUILD/include" -c wrong.c
	[[ $output == *"wrong.c:"*"ttl must be whole seconds from 2s to 168h"* ]]
	for it in asan:address tsan:thread ubsan:undefined; do
		! grep -q "__${it%:*}_" "$CELL_BUILD/lib/libcell.a" || flags+=("-fsanitize=${it#*:}")
	done
	cellc -std=gnu2x -Wall -Wextra -Werror "${flags[@]}" -I"$CELL_BUILD/include" -o tax tax.c \
		"$CELL_BUILD"/lib/libcell{-main,}.a -lev $(pkg-config --libs libprotobuf-c libsodium inih) -lm -lpthread
	cell run ./tax.cell
	until_so 20 lists 2 tax 1
	[ "$(on 2 dht find tax --json | jq -r '.providers[0] | "\(.node) \(.data)"')" = "dht1-$$ eu" ]
	cell call tax feel '{"trouble": "ill"}'
	until_so 20 lists 2 tax 0
	kill -9 "$(dht_pid 1)"
	cell call tax feel '{}'
	until_so 20 lists 2 tax 1
	cell retire tax
	until_so 20 lists 2 tax 0
}

@test "nodes that replay, forge or name only themselves change no result" {
	dht_start 3
	on 1 dht put k old
	i=10
	for role in "replays k" "forges k" selfish; do
		i=$((i + 1))
		: >"$i"
		read -r role name <<<"$role"
		dht_stranger "$role" "127.$((1 + $$ % 250)).$i.1:$((20000 + $$ % 10000))" "${address[1]}" $name >>$i 3>&- &
		helpers+=($!)
		until_so 20 grep -q ready $i
	done
	until_so 20 stat_is 1 peers 5
	on 1 dht put k new --if-sequence 1
	for i in 1 2 3; do
		gives $i k new
		[ "$(on $i dht get k --fresh --json | jq .sequence)" = 2 ]
	done
	[ "$(stat_of 1 rejected)" -gt 0 ]
}

@test "a stranger gets at most three times what it sends, and its flood costs only itself" {
	DHT_CONF='rate = 200' dht_start 3
	on 1 dht put k "$(printf %01000d 0)"
	dht_stranger measures "127.$((1 + $$ % 250)).11.1:0" "${address[1]}" k >measured
	cat measured
	awk '$3 > 3 * $2 || $3 == 0 { exit 1 } $1 == "find" && $3 < 1200 { exit 1 } END { exit NR != 3 }' measured
	dht_stranger floods "127.$((1 + $$ % 250)).12.1:0" "${address[1]}" >flooded 3>&- &
	until_so 20 eval '! stat_is 1 limited 0'
	[ "$(on 2 dht put k v)" = "stored on 3 nodes, sequence 2" ]
	wait $!
	read -r _ answered <flooded
	# A second's worth at once, and three seconds.
	[ "$answered" -le 810 ]
}

#!/usr/bin/env bats
# Owners make a mesh of nodes, look at it, and take one out again.

load "$CELL_TOP/tests/lib/until"

setup() {
	dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-gateway.XXXXXX")
	cores=
	for i in 1 2; do node_begin "$i"; done
}

teardown() {
	for core in $cores; do kill "$core" 2>/dev/null || true; done
	for core in $cores; do wait "$core" || true; done
	rm -rf "$dir"
}

# on N COMMAND...: as the owner of node N
on() {
	local node=$1
	shift
	CELL_RUNDIR=$dir/$node/run CELL_STATEDIR=$dir/$node/state "$@"
}

# node_begin N [NAME]: a node with a gateway, at a port that is free
node_begin() {
	mkdir "$dir/$1"
	mkdir -m 700 "$dir/$1/run"
	printf '[node]\nname = %s\ngateway = gateway\n' "${2:-n$1-$$}" >"$dir/$1/run/node.conf"
	node_up "$1"
}

# core_up N: the same one, perhaps again
core_up() {
	cellcore --rundir "$dir/$1/run" --statedir "$dir/$1/state" >"$dir/$1/log" 2>&1 3>&- &
	cores="$cores $!"
}

# node_up N: and its gateway is there
node_up() {
	core_up "$1"
	for _ in $(seq 200); do
		! on "$1" cell gateway >"$dir/$1/said" 2>&1 || return 0
		sleep 0.05
	done
	cat "$dir/$1/log" "$dir/$1/said"
	return 1
}

# own_address N...: other tests take the default port of a node while it is down, but not these
own_address() {
	local i
	for i; do
		on "$i" cell -q gateway listen "127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).$i:7411"
	done
}

# until_is TEXT COMMAND...: what the command prints becomes TEXT
until_is() { until_so 30 prints "$@" || { echo "not '$1': $("${@:2}")"; return 1; }; }

# members N: the names and states that node N knows; links come and go
members() {
	on "$1" cell gateway trust -a --json |
		jq -r '[.[] | .node[0:2] + " " + (.state | sub("linked"; "member"))] | join(", ")'
}

# greet N OTHER: a program on node N calls the greeter of node OTHER
greet() { on "$1" cell call "greeter@n$2-$$" greet '{"name": "Ada"}'; }

@test "an invitation is one line that makes the other machine join" {
	on 1 cell gateway invite >"$dir/line" 2>"$dir/note"
	[ "$(wc -l <"$dir/line")" -eq 1 ]
	grep -qE '^cell join 127\.0\.0\.1:[0-9]+ [A-Za-z0-9_.-]{64}$' "$dir/line"
	grep -q 'only programs on this machine reach' "$dir/note"
	port=$(on 1 cell gateway --json | jq -r '.addresses[0] | split(":")[1]')
	grep -q "listen 0.0.0.0:$port. opens it" "$dir/note"
	run -0 on 2 sh "$dir/line"
	[[ "$output" = *"joined the mesh of n1-$$"* ]]
	until_is "n1 member, n2 member" members 1
	until_is "n1 member, n2 member" members 2

	# It works once.
	run -5 on 2 sh "$dir/line"
	[[ "$output" = *"does not take this token"* ]]
	run -2 on 1 cell gateway invite --valid 0s
	[ "$(on 1 cell gateway invite --json | jq .valid_ms)" -eq 3600000 ]
}

@test "nobody is told that he has joined before that outlives a crash" {
	line=$(on 1 cell gateway invite -q)
	gateway=$(on 1 cell ps --json | jq '.. | objects | select(.cell? == "gateway" and .pid > 0) | .pid')
	# The disk takes its time: a pipe is opened for writing when somebody reads.
	mkfifo -m 666 "$dir/1/state/gateway/members.new"
	# shellcheck disable=SC2086 # it is a command
	on 2 $line 3>&- & join=$!
	until_is 0 on 1 sh -c 'cell gateway --json | jq .invitations'
	kill -9 "$gateway"
	status=0
	wait "$join" || status=$?
	[ "$status" -eq 4 ]
	rm "$dir/1/state/gateway/members.new"
	[ "$(members 2)" = "n2 member" ]
}

@test "a second node of one name is told how to get another, and joins then" {
	node_begin 3 "n1-$$"
	line=$(on 1 cell gateway invite -q)
	# shellcheck disable=SC2086 # it is a command
	run -7 on 3 $line
	[[ "$output" = *"cell gateway trust remove"*"cell init --name NAME"*CELL_NODE_NAME* ]]
	run -0 on 3 cell init --name "n3-$$"
	[[ "$output" = *"cell down && cell up"* ]]
	on 3 cell down
	node_up 3
	# shellcheck disable=SC2086 # the same one: it was not used up
	on 3 $line
	until_is "n1 member, n3 member" members 1
}

@test "a token comes by standard input, and a wrong one is not shown" {
	address=$(on 1 cell gateway --json | jq -r '.addresses[0]')
	on 1 cell gateway invite --json | jq -r .token >"$dir/token"
	run -0 on 2 cell join "$address" <"$dir/token"
	echo "geheimgeheim" >"$dir/token"
	run -2 on 2 cell join "$address" <"$dir/token"
	[[ "$output" != *geheim* ]]
	run -4 on 2 cell join 127.0.0.1:1 "$(on 1 cell gateway invite --json | jq -r .token)"
}

@test "a removed node is cut off, and comes back when it is invited" {
	on 1 cell gateway invite -q | on 2 sh
	until_is "n1 member, n2 member" members 1
	run -0 on 1 cell gateway trust remove "n2-$$"
	until_is "n1 member, n2 removed" members 1
	[ "$(on 1 cell gateway --json | jq '.links | length')" -eq 0 ]
	# Its owner sees why nobody answers.
	until_is "n1-$$ true" sh -c "CELL_RUNDIR=$dir/2/run cell gateway --json |
		jq -r '.unreached[] | .node + \" \" + (.reason | test(\"removed from the mesh\") | tostring)'"
	run -3 on 1 cell gateway trust remove "n2-$$"
	on 1 cell gateway invite -q | on 2 sh
	until_is "n1 member, n2 member" members 1
}

# three: a mesh in which n1 has let n2 in, and n2 n3
three() {
	node_begin 3
	own_address 1 2 3
	on 1 cell gateway invite -q | on 2 sh
	on 2 cell gateway invite -q | on 3 sh
	until_is "n1 member, n2 member, n3 member" members 1
	# A new member's address follows its name by one round of the member list.
	until_so 10 grep -q "^n3-$$ member [^ ]* 127" "$dir/1/state/gateway/members"
}

# pending N: the removals that wait at node N, who has signed, and how many are missing
pending() {
	on "$1" cell gateway trust pending --json |
		jq -r '.[] | "\(.node[0:2]) by \(.signers | map(.[0:2]) | join(" ")), \(.missing)"'
}

@test "a removal takes a majority, and the nodes that it had let in are named" {
	three
	run -0 on 3 cell gateway trust remove "n2-$$"
	[[ "$output" = *"needs 1 more signature"*"remove n2-$$\` on 1 of: n1-$$"$'\n'* ]]
	until_is "n2 by n3, 1" pending 1
	on 1 cell gateway trust pending | grep -Eq "^n2-$$\s+1\s+n3-$$\s+n1-$$"
	[ "$(members 3)" = "n1 member, n2 blocked, n3 member" ]
	greet 2 1
	run on 1 cell gateway trust remove "n2-$$"
	[[ "$output" = *"removed from the mesh"*"1 that it had invited stays: n3-$$"$'\n'* ]]
	until_is "n1 member, n2 removed, n3 member" members 3
	[ -z "$(pending 3)" ]
	run -4 greet 2 1
}

@test "a signature outlives a restart, and can be withdrawn" {
	three
	on 1 cell -q down
	on 3 cell -q gateway trust remove "n2-$$"
	on 3 cell -q down
	node_up 1
	node_up 3
	greet 1 3
	until_is "n2 by n3, 1" pending 1
	on 3 cell -q gateway trust keep "n2-$$"
	until_is "" pending 1
	on 1 cell -q gateway trust remove "n2-$$"
	until_is "n2 by n1, 1" pending 3
	until_so 10 greet 2 3
}

@test "an owner cuts a node off from his own node only, and undoes it" {
	three
	on 1 cell -q gateway trust block "n2-$$"
	run -4 greet 1 2
	[[ "$output" = *"blocked"* ]]
	run -4 greet 2 1
	greet 2 3
	greet 1 3
	[ -z "$(pending 3)" ]
	on 1 cell -q gateway trust keep "n2-$$"
	until_so 10 greet 2 1
}

# node_of_format N: node 3, with the member list members-N
node_of_format() {
	node_begin 3 n3
	on 3 cell -q down
	printf '%032d' 0 >"$dir/3/state/gateway/key"
	cat "$CELL_TOP/tests/formats/members-$1" >"$dir/3/state/gateway/members"
	node_up 3
}

@test "a member list of format 3 opens whole, with its servers" {
	node_of_format 3
	[ "$(members 3)" = "n3 member, n4 member, n5 member" ]
	[ "$(on 3 cell gateway trust --json | jq -j '.[] | select(.server) | .node')" = n3n4 ]
	[ "$(on 3 cell call gateway list-members | jq -j '.members[] | select(.wasServer) | .node')" = n5 ]
}

@test "a member list of format 2 opens whole, with its signatures" {
	node_of_format 2
	[ "$(members 3)" = "n3 member, n4 blocked, n5 removed, n6 blocked, n7 member" ]
	[ "$(pending 3)" = "n4 by n3, 2" ]
}

@test "a member list of format 1 opens whole, with its removals" {
	node_of_format 1
	[ "$(members 3)" = "n3 member, n4 member, n5 removed, n6 member" ]
	on 3 cell gateway invite -q | on 2 sh
	[ "$(members 2)" = "n2 member, n3 member, n4 member, n5 removed, n6 member" ]
}

@test "a node that leaves is alone, the other hears of it and may join it" {
	on 1 cell gateway invite -q | on 2 sh
	until_is "n1 member, n2 member" members 1
	on 1 cell gateway invite -q >"$dir/line"
	run -0 on 1 cell gateway leave
	[ "$(members 1)" = "n1 member" ]
	until_is "n1 removed, n2 member" members 2
	run ! on 2 sh "$dir/line"
	on 1 cell gateway invite -q | on 2 sh
	until_is "n1 member, n2 member" members 2
	until_so 10 greet 1 2
}

@test "what the disk did not take is written when it does" {
	# The gateway may be writing its first one.
	until_so 10 mkdir "$dir/2/state/gateway/members.new"
	run -1 on 2 sh -c "$(on 1 cell gateway invite -q)"
	[[ "$output" = *"joined, but not stored: members"* ]]
	rmdir "$dir/2/state/gateway/members.new"
	until_so 10 grep -q "^n1-$$ member" "$dir/2/state/gateway/members"
	until_so 10 mkdir "$dir/1/state/gateway/members.new"
	run -1 on 1 cell gateway trust remove "n2-$$"
	[[ "$output" = *"the change was made, but could not be stored: members"* ]]
	[ "$(members 1)" = "n1 member, n2 removed" ]
	rmdir "$dir/1/state/gateway/members.new"
	until_so 10 grep -q "^n2-$$ removed" "$dir/1/state/gateway/members"
}

@test "a node that was removed joins again by another name, and is called by that" {
	own_address 1 2
	on 1 cell gateway invite -q | on 2 sh
	greet 2 1
	on 1 cell -q gateway trust remove "n2-$$"
	on 2 cell -q down
	rm "$dir/2/state/gateway/members"
	sed -i "s/^name = .*/name = new-$$/" "$dir/2/run/node.conf"
	node_up 2
	on 1 cell gateway invite -q | on 2 sh
	greet 2 1
	until_is "new-$$" on 1 sh -c "cell gateway --json | jq -r '.links[].node'"
}

@test "people who compare keys need no token" {
	for i in 1 2; do
		other=$((3 - i))
		key=$(on "$other" cell gateway --json | jq -r .key)
		address=$(on "$other" cell gateway --json | jq -r '.addresses[0]')
		on "$i" cell gateway trust add "n$other-$$" "$key" "$address"
	done
	until_is "n1 member, n2 member" members 1
}

@test "what the owner has set outlives the gateway" {
	on 1 cell gateway invite -q | on 2 sh
	run -0 on 1 cell gateway listen 127.0.0.1:0
	before=$(on 1 cell gateway --json | jq -c '[.key, .addresses]')
	pid=$(on 1 cell ps --json | jq -r '.. | objects | select(.cell? == "gateway" and .pid > 0) | .pid')
	kill -9 "$pid"
	until_is "$before" on 1 sh -c 'cell gateway --json 2>/dev/null | jq -c "[.key, .addresses]"'
	until_is "n1 member, n2 member" members 1
	grep -q "^n2-$$ member ed25519:" "$dir/1/state/gateway/members"
	# Until he wants the default again.
	on 1 cell gateway listen
	[[ "$(on 1 cell gateway --json | jq -r '.addresses[0]')" = 127.0.0.1:74?? ]]
}

@test "a port that another program has is waited for" {
	on 1 cell -q gateway listen 127.0.0.1:0
	port=$(on 1 cell gateway --json | jq -r '.addresses[0] | split(":")[1]')
	on 1 cell -q down
	mkfifo "$dir/taken"
	/usr/bin/python3 -S -c "import socket; s = socket.create_server(('127.0.0.1', $port)); open('$dir/taken', 'w').close(); s.accept()" 3>&- &
	cores="$cores $!"
	: <"$dir/taken"
	node_up 1
	for verb in "health gateway" "run gateway" doctor up; do
		# shellcheck disable=SC2086 # words
		run on 1 cell $verb
		[[ $output = *"127.0.0.1:$port: another program listens there"* ]]
	done
	: >"/dev/tcp/127.0.0.1/$port"
	until_so 5 on 1 cell health gateway
}

@test "the first call after a node has started is answered by another one" {
	own_address 1 2
	for i in 1 2; do
		on "$i" cell -q down
		printf 'resolver = nucleus\nspawn = nucleus\n' >>"$dir/$i/run/node.conf"
	done
	echo "passive = greeter" >>"$dir/2/run/node.conf"
	for i in 1 2; do node_up "$i"; done
	on 1 cell gateway invite -q | on 2 sh
	on 2 cell greeter Ada
	for first in "greeter Ada" "discover greeter" "deploy greeter@n1-$$" "retire greeter@n1-$$"; do
		on 2 cell -q down
		core_up 2
		until_so 10 on 2 cell ps
		# shellcheck disable=SC2086 # words
		on 2 cell $first
	done
}

@test "a member that has moved while this node was down is found by its announcement" {
	own_address 1 2
	on 1 cell gateway invite -q | on 2 sh
	greet 2 1
	on 2 cell -q down
	on 1 cell gateway listen 127.0.0.1:0
	address=$(on 1 cell gateway --json | jq -r '.addresses[0]')
	node_up 2
	run -4 greet 2 1

	# Somebody else tells that it is here now. Nobody goes there.
	key=$(on 1 cell gateway --json | jq -r .key)
	before=$(on 2 cell gateway trust --json)
	ignored=$(on 2 cell gateway --json | jq .ignored)
	/usr/bin/python3 -S "$CELL_TOP/tests/lib/wire.py" announce "n1-$$" "$key" "$address"
	has_ignored() { [ "$(on 2 cell gateway --json | jq .ignored)" -gt "$ignored" ]; }
	until_so 10 has_ignored
	run -4 greet 2 1
	[ "$(on 2 cell gateway trust --json)" = "$before" ]

	on 1 cell gateway listen "$address" --discoverable
	until_so 10 greet 2 1
	until_is "$address" on 2 sh -c "cell gateway trust --json | jq -r '.[] | select(.node == \"n1-$$\").addresses[0]'"
}

@test "nodes of other meshes nearby are listed, if they want to be" {
	nearby() { on 2 cell gateway discover --json | jq -r ".[] | select(.node == \"n1-$$\") | .key + \" \" + .addresses[0]"; }
	[ -z "$(nearby)" ]
	address=$(on 1 cell gateway --json | jq -r '.addresses[0]')
	on 1 cell gateway listen "$address" --discoverable
	until_is "$(on 1 cell gateway --json | jq -r '.key + " " + .addresses[0]')" nearby
	[ "$(on 2 cell gateway --json | jq .members)" -eq 0 ]

	# One of our own is no other.
	on 1 cell gateway invite -q | on 2 sh
	[ -z "$(nearby)" ]
}

@test "a gateway that was written by cell-link(7) is understood" {
	address=$(on 1 cell gateway --json | jq -r '.addresses[0]')
	openssl req -x509 -newkey ed25519 -nodes -subj /CN=anything -keyout "$dir/key" -out "$dir/certificate" 2>"$dir/openssl"
	link() { /usr/bin/python3 -S "$CELL_TOP/tests/lib/link.py" "$dir/certificate" "$dir/key" "$address" Ada; }
	run ! link
	# The last 32 bytes of what openssl writes are the key itself.
	key=$(openssl pkey -in "$dir/key" -pubout -outform DER | tail -c 32 | base64 | tr '+/' '-_' | tr -d =)
	on 1 cell gateway trust add stranger "ed25519:$key"
	[ "$(link)" = "Hello, Ada!" ]
}

@test "an address that makes no sense is said to be none" {
	run -2 on 1 cell gateway listen 10.0.0.1:x:y
	run -2 on 1 cell gateway listen 127.0.0.1:99999
	run -4 on 1 cell gateway listen 192.0.2.1:7411
	[[ "$output" = *192.0.2.1:7411* ]]
}

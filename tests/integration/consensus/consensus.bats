# The key-value interface, as `cell consensus` and `cell call` use it. Every back end must pass
# these stories. They share one store, and compare revisions only by their order.

# bats file_tags=etcd

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/consensus"

# The stories run on a follower's node, so their calls are forwarded.
store_start() {
	local follower
	mesh_start 3
	consensus_start 3
	follower=$(($(consensus_leader) % 3 + 1))
	export CELL_RUNDIR=${home[follower]}/run CELL_STATEDIR=${home[follower]}/state
}
store_stop() { mesh_stop; }

if [ "${TEST_VARIANT:-}" = etcd ]; then
	load "$CELL_TOP/tests/lib/etcd"
	store_start() { node_start && etcd_start 1 && etcd_conf; }
	store_stop() { etcd_stop && node_stop; }
fi

setup_file() { store_start; }
teardown_file() { store_stop; }

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	kv -q delete --prefix --force ''
	started=()
}

teardown() {
	[ ${#started[@]} -eq 0 ] || kill "${started[@]}" 2>/dev/null || true
}

# A loaded machine may cause elections.
kv() { cell consensus --retry 30s --timeout 30s "$@"; }

# begin ARGUMENT...: the same beside the test, as process $!
begin() {
	cell consensus --retry 30s --timeout 30s "$@" 3>&- &
	started+=($!)
}

# number NAME ARGUMENT...: that number of the command's JSON
number() { [[ $(kv --json "${@:2}") =~ \"$1\":\ ?([0-9]+) ]] && echo "${BASH_REMATCH[1]}"; }

# repeated N BYTE
repeated() { head -c "$1" /dev/zero | tr '\0' "$2"; }

# fields LIST: those fields of all lines of stdin, on one line
fields() { cut -f "$1" | tr '\t\n' ' ,'; }

uuid() { cat /proc/sys/kernel/random/uuid; }

@test "a key is put, read and deleted, and has its revisions" {
	run -3 kv get a
	[[ $output == *"there is no key 'a'" ]]
	first=$(number revision put a 1)
	second=$(number revision put a 2)
	[ "$second" -gt "$first" ]
	kv get a --json | json_says ".value == \"2\" and .created == $first and
		.modified == $second and .version == 2 and .lease == null"
	has_copy() { [ "$(kv get --stale a)" = 2 ]; }
	until_so 20 has_copy
	kv delete a
	run -3 kv get a
	run -3 kv delete a
	kv delete --force a
	kv put a ''
	kv get a --json | json_says ".value == \"\" and .version == 1 and .created > $second"
}

@test "values keep their bytes, and do not steer a terminal" {
	printf '\377\376a\0\r\n\t\033[2J' >value
	kv put piped <value
	kv put $'k\377' --file value
	kv get piped | cmp - value
	kv list k --json | json_says ".pairs[0] | .key_base64 == \"a/8=\" and
		.value_base64 == \"$(base64 value)\""
	[ "$(kv list | wc -l)" -eq 2 ]
	run -0 script -qec 'cell consensus get piped; cell consensus list' /dev/null </dev/null
	[[ $output == *'a\x00\r'*'\x1b[2J'*'k\xff'* && $output != *$'\e'* ]]
}

@test "keys, values and transactions are taken up to their limits, and no further" {
	head -c 1048576 /dev/urandom >largest
	kv put "$(repeated 400 k)" <largest
	kv get "$(repeated 400 k)" | cmp - largest
	run -2 kv put "$(repeated 401 k)" v
	[[ $output == *"not done"*401*400* ]]
	run -2 kv get "$(repeated 401 k)"
	run -2 kv watch "$(repeated 401 k)"
	run -2 kv put '' v
	run -2 kv put a --file /dev/zero
	[[ $output == *"/dev/zero"*1048576* ]]
	# shellcheck disable=SC2046 # words
	kv txn $(seq -f 'put t%g v' 128)

	# The cell checks, too: other programs call it directly.
	put_of() { printf '{"action": "PUT", "key": "%s", "value": "%s"}' "$1" "$(repeated "$2" v | base64 -w0)"; }
	run -2 cell call consensus commit - <<<"{\"then\": [$(put_of YQ 1048577)]}"
	[[ $output == *"then[0]"*1048577* ]]
	run -2 cell call consensus commit - <<<"{\"then\": [$(put_of YQ 800000), $(put_of Yg 800000)]}"
	[[ $output == *1572864* ]]
	run -2 cell call consensus commit "{\"then\": [$(seq -s, -f '{"key": "a%03g"}' 129)]}"
	[[ $output == *129*128* ]]
	run -2 cell call consensus commit '{"request": "YQ"}'
	[ "$(kv list --keys | wc -l)" -eq 129 ]
}

@test "a change with a condition is done only if it holds" {
	run -7 kv cas a '' 1
	revision=$(number revision put --if-absent a 1)
	run -7 kv put --if-absent a 2
	run -7 kv cas a 0 2
	[[ $output == *"not done"* ]]
	kv put --if-revision "$revision" a 2
	run -7 kv put --if-revision "$revision" a 3
	run -7 kv delete --if-revision "$revision" a
	kv delete --if-revision "$(number revision cas a 2 3)" a
	run -3 kv get a
}

@test "of ten that compare and set at once, one wins" {
	kv put seat free
	for i in {0..9}; do
		begin cas seat free "$i" 2>/dev/null
	done
	winners=
	for i in {0..9}; do
		if wait "${started[i]}"; then winners+=$i; else [ $? -eq 7 ]; fi
	done
	[ "$(kv get seat)" = "$winners" ]
}

@test "a transaction does one of its parts, at one revision" {
	at=$(number revision txn put a m put gone 1)
	kv --json txn if value a gt l if value a lt n if value a ne x if version a eq 1 \
		if modified a eq "$at" if lease a eq 0 if created b eq 0 \
		'then' put b 'else' put c 3 delete gone get b 'else' put wrong 1 |
		json_says '.held and .results[2].deleted == 1 and .results[3].pair.value == "else"'
	[ "$(number modified get b)" -eq "$(number modified get c)" ]
	run -7 --separate-stderr kv txn if value a eq m if version a gt 1 put wrong 1 'else' get a put d 4
	[ "$output" = $'a\tm' ]
	run -3 kv txn --lease 12345 delete a put wrong 1
	[ "$(kv list | fields 1)" = a,b,c,d, ]
}

@test "a prefix covers its keys and no others" {
	kv txn put a0 4 put a/2 3 put a 1 put a/1 2 put a. 0
	[ "$(kv list a/ | fields 1,2)" = 'a/1 2,a/2 3,' ]
	kv list -k -n 2 --json | json_says '.more and [.pairs[] | .key, .value] == ["a", null, "a.", null]'
	kv list b --json | json_says '.pairs == [] and .more == false'
	[ "$(cell-consensus --complete get a/ | fields 1)" = a/1,a/2, ]
	[ "$(number deleted delete --prefix a/)" -eq 2 ]
	[ "$(kv list | fields 1)" = a,a.,a0, ]
}

@test "a long list comes whole, whichever key ends a page" {
	repeated 600000 v >large
	keys=(p "p$(repeated 399 a)" "p$(repeated 398 a)b" q "$(repeated 400 '\377')")
	for key in "${keys[@]}"; do
		kv put "$key" <large
	done
	kv list | cut -f1 | cmp - <(printf '%s\n' "${keys[@]}")
	kv list p --json | json_says '[.pairs[].value | length] == [600000, 600000, 600000]'
	[ "$(kv list -n 2 | wc -l)" -eq 2 ]
}

@test "a repeated request gets the first answer, and changes nothing" {
	won=$(uuid) lost=$(uuid)
	kv put a 1
	run -7 kv cas --request "$lost" a 2 3
	answer=$(kv --json txn --request "$won" if value a eq 1 get a put a 2)
	[ "$(kv --json txn --request "$won" if value a eq 1 get a put a 2)" = "$answer" ]
	run -7 kv cas --request "$lost" a 2 3
	kv get a --json | json_says '.value == "2" and .version == 2'
}

@test "a watch shows the changes of its keys, from a revision or from now" {
	from=$(number revision put a 0)
	kv txn put a 1 put ab 2 put b 3
	begin watch a -n 1 --json >live 2>note
	until_so 20 grep -q 'after revision' note
	kv put b 4
	gone=$(number revision delete a)
	wait "${started[0]}"
	json_says ".action == \"delete\" and .key == \"a\" and .revision == $gone" <live
	[ "$(kv watch a --after "$from" -n 2 | fields 2-)" = 'put a 1,delete a,' ]
	[ "$(kv watch -p a --after "$from" -n 3 | fields 2-)" = 'put a 1,put ab 2,delete a,' ]
}

@test "watches and request ids outlive a crash of the cell" {
	id=$(uuid)
	from=$(number revision put --request "$id" n 0)
	begin watch n --after "$from" -n 20 >seen 2>/dev/null
	for i in {1..10}; do kv put n "$i"; done
	until_so 20 test -s seen
	kill -STOP "${started[0]}"
	node_kill consensus
	for i in {11..15}; do kv put n "$i"; done
	kill -CONT "${started[0]}"
	[ "$(number revision put --request "$id" n 0)" -eq "$from" ]
	for i in {16..20}; do kv put n "$i"; done
	wait "${started[0]}"
	[ "$(cut -f4 seen)" = "$(seq 20)" ]
}

@test "compaction refuses older watches, and keeps the values" {
	old=$(number revision put kept 1)
	kv put a 1
	cut=$(number revision put a 2)
	kv delete a
	kv compact "$cut"
	kv compact "$cut"
	[ "$(kv get kept)" = 1 ]
	run -1 kv watch a --after "$old" -n 1
	[[ $output == *"revision $cut"* ]]
	[ "$(kv watch a --after "$cut" -n 1 | fields 2-)" = 'delete a,' ]
	run ! kv compact $((cut + 1000000))
	[[ $output == *"not done"* ]]
}

# An old etcd cannot say how far a quiet watch has come: see cell-consensus(5).
store_tells_progress() {
	[ "${TEST_VARIANT:-}" = etcd ] || return 0
	"${TEST_ETCD:-etcd}" --version | awk -F '[ .]' 'NR == 1 {
		exit !($4 > 5 || ($4 == 5 && $5 >= 13) || ($4 == 4 && $5 >= 31)) }'
}

@test "a quiet watch outlives a compaction and a crash of the cell" {
	begin watch quiet -n 1 >seen 2>note
	until_so 20 grep -q 'after revision' note
	kv put other 1
	kv compact "$(number revision put other 2)"
	node_kill consensus
	kv put quiet 1
	if store_tells_progress; then
		wait "${started[0]}"
		[ "$(fields 2- <seen)" = 'put quiet 1,' ]
	else
		until_so 20 grep -q 'are forgotten' note
	fi
}

@test "a revoked lease takes its keys along" {
	run -2 kv grant --ttl 999ms
	run -2 kv grant --ttl 25h
	lease=$(kv grant --ttl 10m)
	kv txn --lease "$lease" put a 1 put b 2 put freed 3
	kv put freed 4
	kv leases --json | json_says "any(.leases[]; .lease == \"$lease\" and .keys == 2 and
		.ttl_ms == 600000 and .left_ms > 0)"
	kv keep --once "$lease"
	kv revoke "$lease"
	[ "$(kv list | fields 1)" = freed, ]
	run -3 kv keep "$lease"
	run -3 kv revoke "$lease"
	run -3 kv put --lease "$lease" a 1
}

@test "a lease ends unless it is kept" {
	kept=$(kv grant --ttl 2s)
	begin keep "$kept" 2>/dev/null
	kv put --lease "$kept" kept 1
	from=$(number revision put --lease "$(kv grant --ttl 3s)" left 1)
	[ "$(kv watch --after "$from" -n 1 | fields 2-)" = 'delete left,' ]
	kv revoke "$kept"
	wait "${started[0]}" || code=$?
	[ "$code" -eq 3 ]
}

@test "a backup brings back keys and leases" {
	head -c 700000 /dev/urandom >large
	lease=$(kv grant --ttl 10m)
	kv put --lease "$lease" leased 1
	kv put x <large
	kv put y <large
	kv list >before
	kv backup file
	[ "$(stat -c %a file*)" = 600 ]
	run -7 kv backup file
	kv revoke "$lease"
	last=$(number revision put later 1)
	run -1 kv restore file
	[[ $output == *--replace* ]]
	kv restore --replace file --json | json_says ".keys == 3 and .revision > $last"
	kv list | cmp - before
	kv revoke "$lease"
	kv backup - | cat >piped
	kv delete --prefix --force ''
	kv restore - < <(cat piped)
	[ "$(kv list | fields 1)" = x,y, ]
}

@test "a cut or damaged backup is refused, and changes nothing" {
	for key in x y z; do
		repeated 600000 v | kv put "$key"
	done
	kv backup whole
	kv txn delete x delete y delete z put mine 1
	: >empty
	echo 'some other file' >text
	head -c -1 whole >short
	head -c $((16 + $(od -An -tu4 -j4 -N4 whole))) whole >one-piece
	cp whole flipped
	printf w | dd of=flipped bs=1 seek=1500000 conv=notrunc status=none
	cat whole text >longer
	for file in empty text short one-piece flipped longer; do
		run -1 kv restore --replace "$file"
		[[ $output == *"$file: not done"* ]]
		[ "$(kv list | fields 1)" = mine, ]
	done
}

@test "a backup that fails leaves the old file" {
	repeated 600000 v | kv put a
	echo old >file
	without_room() (trap '' XFSZ && ulimit -f 500 && "$@")
	run ! without_room kv backup --force file
	[[ $output == *"backup: file: "* ]]
	[ "$(cat file*)" = old ]
}

# cell consensus: its usage, what it says when a change fails, the cluster's commands, and lock.
# shellcheck disable=SC2016 # scripts for sh -c

bats_require_minimum_version 1.5.0
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/consensus"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export CELL_RUNDIR=$BATS_TEST_TMPDIR
}

teardown() {
	[ -z "${stopped:-}" ] || kill -CONT "$stopped" || true
	[ -z "${holder:-}" ] || kill "$holder" 2>/dev/null || true
	mesh_stop
	node_stop
}

start_alone() {
	node_start
	consensus_start_alone
}

# hold SCRIPT: run it under the lock "job" as process $holder; wait until it writes the file "pid"
hold() {
	rm -f pid
	cell consensus lock job sh -c "$1" 2>holder.err 3>&- &
	holder=$!
	until_so 20 test -s pid
}

holder_exits() {
	local code=0
	wait "$holder" || code=$?
	holder=
	[ "$code" -eq "$1" ]
}

has_ended() { [[ $(ps -o state= -p "$1") != [!Z]* ]]; }

@test "wrong words are named before any node is asked" {
	refused() {
		run -2 cell consensus "${@:2}"
		[[ $output == *"$1"* ]]
	}
	refused "word 4 is '='" txn if value a = 1
	refused 'word 3 is missing' txn put a
	refused "'1x' is not a number" txn if version a eq 1x
	# shellcheck disable=SC2046 # words
	refused 'at most 128' txn $(seq -f 'get %g' 129)
	refused 'is not a number' revoke 18446744073709551616
	refused 'is not a UUID' put --request 12 a 1
	refused 'is not a fence' txn if locked '' put a 1
	refused 'not both' put a 1 --file /dev/null
	refused 'add --force' delete --prefix ''
	refused 'not a regular file' backup --force .
	refused 'put options before' lock job --wait 1s true
	refused 'whole seconds' lock --ttl 1500ms job true
}

@test "the help of every command fits into 80 columns" {
	for verb in $(cell-consensus --complete '' | cut -f1); do
		cell consensus "$verb" --help
	done >help
	grep -q -e --replaces help
	[ "$(wc -L <help)" -le 80 ]
}

@test "without a node or a cluster, a change is not done" {
	run -4 cell consensus put a 1
	[[ $output == *"not done: no node"* ]]
	node_start
	run -1 cell consensus put a 1
	[[ $output == *"not done"*"cell deploy consensus"* ]]
	run -8 cell consensus status
}

@test "a change without an answer is unknown, and its repeat is done once" {
	mesh_start 2
	consensus_start 2
	leader=$(consensus_leader)
	stopped=$(mesh_on $((3 - leader)) node_pids consensus)
	# On a slow machine the leader steps down before it has the put, which is then not done.
	ends_unknown() {
		kill -CONT "$stopped"
		mesh_on "$leader" cell consensus --retry 30s put ready 1
		kill -STOP "$stopped"
		run mesh_on "$leader" cell consensus --retry 200ms put --if-absent a 1
		[ "$status" -eq 6 ]
	}
	until_so 40 ends_unknown
	[[ $output == *"outcome unknown"* && $output =~ --request\ ([0-9a-f]{12}7[0-9a-f]{19}) ]]
	id=${BASH_REMATCH[1]}
	run -4 mesh_on "$leader" cell consensus --retry 0 put b 1
	[[ $output == *"not done"* ]]
	[ "$(mesh_on "$leader" cell consensus get --stale ready)" = 1 ]
	kill -CONT "$stopped"
	cell consensus --retry 30s put --if-absent --request "$id" a 1
	cell consensus --retry 30s get a --json | json_says '.version == 1'
	run -3 cell consensus --retry 30s get b
}

@test "members are added, replaced and removed, and the lead is handed over" {
	mesh_start 3
	consensus_start 1
	kv() { mesh_on 1 cell consensus --retry 30s "$@"; }
	voters() { jq -r '[.members[] | select(.votes) | .node] | sort | join(" ")'; }
	[[ $(mesh_on 1 cell-consensus --complete add '') == *"${name[2]}"* ]]
	run -3 kv add nowhere
	[ "$(kv add "${name[2]}" --json | voters)" = "${name[1]} ${name[2]}" ]
	run -7 kv add "${name[2]}"
	[ "$(kv add "${name[3]}" --replaces "${name[2]}" --json | voters)" = "${name[1]} ${name[3]}" ]
	kv transfer "${name[3]}" --json | json_says ".leader == \"${name[3]}\""
	[ "$(kv remove "${name[3]}" --json | voters)" = "${name[1]}" ]
	kv put a 1
	kv status --json | json_says ".leader == \"${name[1]}\" and .term > 1 and .applied > 1 and
		.revision > 1 and .trouble == \"\""
	kv members | grep -E "^${name[1]} +leader +yes"
}

@test "lock runs one program at a time, each with a larger token" {
	start_alone
	echo 0 >count
	seq 5 | xargs -P 5 -n 1 cell consensus lock job sh -c \
		'n=$(cat count); echo $CELL_LOCK_TOKEN >>tokens; sleep 0.05; echo $((n + 1)) >count'
	[ "$(cat count)" -eq 5 ]
	sort -cnu tokens
	run -42 cell consensus lock job -- sh -c 'cat; exit 42' <<<input
	[ "$output" = input ]
	run -127 cell consensus lock job ./missing
}

@test "a signal for lock ends its program, and frees the lock" {
	start_alone
	hold 'sleep 600 & echo $! >pid; wait'
	run -7 cell consensus lock --wait 0 job true
	run -6 cell consensus lock --wait 50ms job true
	kill "$holder"
	holder_exits 143
	has_ended "$(cat pid)"
	hold 'echo $$ >pid; exec sleep 600'
	kill -9 "$holder"
	holder_exits 137
	until_so 20 has_ended "$(cat pid)"
	cell consensus lock job true
}

# The next holder fails if the process in the file "pid" is still there.
next_is_alone() { cell consensus lock --wait 30s job sh -c '! kill -0 "$(cat pid)" 2>/dev/null'; }

@test "the lock is held while a daemon of the program runs" {
	start_alone
	hold 'setsid sh -c "echo \$\$ >pid; until [ -e go ]; do sleep 0.05; done" & exit 42'
	until_so 20 grep -q "process $(cat pid) runs on" holder.err
	run -7 cell consensus lock --wait 0 job true
	touch go
	holder_exits 42

	hold 'trap "" HUP; setsid sleep 600 & echo $! >pid'
	until_so 20 grep -q 'runs on' holder.err
	kill -HUP "$holder"
	next_is_alone
	holder_exits 0
}

@test "kill -9 of lock, of its group or of its guard leaves nothing for the next holder" {
	start_alone
	daemon='setsid sleep 600 & echo $! >pid; wait'
	hold "$daemon"
	stopped=$(pgrep -P "$holder")
	kill -STOP "$stopped"
	kill -9 "$holder"
	holder_exits 137
	run -6 cell consensus lock --wait 300ms job true
	kill -CONT "$stopped"
	next_is_alone

	rm pid
	setsid cell consensus lock job sh -c "$daemon" 3>&- &
	holder=$!
	until_so 20 test -s pid
	kill -9 -- "-$holder"
	next_is_alone

	hold "$daemon"
	kill -9 "$(pgrep -P "$holder")"
	next_is_alone
	holder_exits 7
}

@test "a holder that cannot renew gets TERM, and is killed before the next one starts" {
	start_alone
	cell consensus lock --ttl 3s job sh -c 'trap ": >warned" TERM; echo $$ >pid
		while :; do sleep 0.05; done' 2>holder.err 3>&- &
	holder=$! stopped=$!
	until_so 20 test -s pid
	kill -STOP "$holder"
	next_is_alone
	[ -e warned ]
	kill -CONT "$holder"
	holder_exits 7
}

@test "a program under lock has the terminal, and a killed one leaves it as it was" {
	start_alone
	cat >session <<-'END'
		stty -g >before
		cell consensus lock job bash --norc -i
		echo $? >code
		stty -g >after
		read -r line && echo "$line" >last
	END
	mkfifo keys
	exec {keys}<>keys
	script -qec 'sh session' /dev/null <keys >screen 3>&- &
	holder=$!
	echo 'stty raw; echo $$ >pid; sleep 600' >&"$keys"
	until_so 20 test -s pid
	cell consensus revoke "$(cell consensus leases --json | jq -r '.leases[0].lease')"
	until_so 20 test -s after
	echo typed >&"$keys"
	holder_exits 0
	[ "$(cat code last)" = $'7\ntyped' ]
	cmp before after
}

@test "a lost lock ends all processes of its program, and their writes are refused" {
	start_alone
	hold 'echo $CELL_LOCK_FENCE >fence
		(trap "" TERM; setsid sleep 600 & echo $! >pid); sleep 600; touch went-on'
	cell consensus txn if locked "$(cat fence)" put a 1
	cell consensus revoke "$(cell consensus leases --json | jq -r '.leases[0].lease')"
	holder_exits 7
	grep -q "lost the lock 'job'" holder.err
	has_ended "$(cat pid)"
	[ ! -e went-on ]
	run -7 cell consensus txn if locked "$(cat fence)" put a 2
}

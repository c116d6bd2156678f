#!/usr/bin/env bats
# cell db rename is cut off at its steps, and the same command finishes it.
# RENAME_STRIDE=1 tries every step.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

setup() {
	compile_setup
	node_start
	cell -q run celldb
	cell -q db shards 2 >/dev/null
	declare_as v0
	cell -q db put post id=1 secret=psst
	cell -q db put remark id=1 about=1
	cell -q db put shop id=1
	cell -q db put stock item=2 shop=1
	cell -q db put visit id=1 hits=3
	cell -q db put plain id=1
	contents v0 >"$dir/before"
	old=v0 new=v1
}
teardown() { node_stop; }

# declare_as NAME: build the program under that name, which makes the tables that it lacks
declare_as() {
	project_enter "$dir/$1" "$1"
	cat >main.c <<-C
		#include <cell/cell.h>
		[[cell::service("$1")]];
		struct [[db::table(replicate = "raft")]] post {
			[[db::key, db::serial]] uint64_t id;
			[[db::encrypted]] const char *secret;
		};
		struct [[db::table(replicate = "raft")]] remark {
			[[db::key]] uint64_t id;
			[[db::ref("post")]] uint64_t about;
		};
		struct [[db::table(replicate = "sharded", key = id)]] shop { [[db::key]] uint64_t id; };
		struct [[db::table(replicate = "sharded", key = shop, regions = ["eu"])]] stock {
			[[db::key]] uint64_t item;
			[[db::key, db::ref("shop")]] uint64_t shop;
		};
		struct [[db::table(replicate = "gossip")]] visit {
			[[db::key]] uint64_t id;
			[[db::merge(sum)]] int64_t hits;
		};
		struct [[db::table]] plain { [[db::key]] uint64_t id; };
	C
	# shellcheck disable=SC2086 # a list of words
	cellc --start $flags -c main.c
}

# contents STORE: the mode, with its options, and the rows of each table
contents() {
	for table in post remark shop stock visit plain; do
		cell call --json celldb DescribeTable "{\"store\": \"$1\", \"name\": \"$table\"}"
		cell db scan "$1/$table" --json
	done | jq -c 'if .table then .table | [.schema, .columns, .references] else . end'
}

# killed_at N: a rename that is killed after N calls. Fails if it needs no more.
killed_at() {
	gdb -batch -nx -readnever -ex 'set breakpoint pending on' -ex 'break cell_invoke' \
		-ex "ignore 1 $1" -ex run -ex kill --args cell-db rename "$old" "$new"
}

health_advises() { [[ $(cell health celldb 2>&1) == *"cell db rename $old $new"* ]]; }

# moved_check: the new name has it all. Then go on to the next name.
moved_check() {
	contents "$new" | diff "$dir/before" -
	[ "$(cell db tables --json | jq length)" -eq 6 ]
	until_so 30 cell -q health celldb
	old=$new new=v$((${new#v} + 1))
}

@test "the command is killed between its calls" {
	for ((n = 1; ; n += ${RENAME_STRIDE:-9})); do
		declare_as "$new"
		killed_at $n || break
		health_advises || contents "$old" | diff "$dir/before" -
		cell -q db rename "$old" "$new"
		moved_check
	done
	[ $n -gt 20 ]
	moved_check
}

# The node would wait longer after each kill.
node_restart() {
	kill "$core"
	wait "$core" || true
	node_run
}

is_traced() { ! grep -q '^TracerPid:[[:space:]]*0$' "/proc/$1"/task/*/status; }

# celldb_killed_at N: a rename in which celldb is killed at its Nth commit to the local
# database. Sets $status, and fails if there are fewer.
celldb_killed_at() {
	local pid tracer journals
	pid=$(node_pids celldb)
	mapfile -t journals < <(find "/proc/$pid/fd" \( -lname '/state/journal*' -o -lname '*/celldb/journal*' \) -printf '-P\n%l\n')
	strace -f -qq -o /dev/null "${journals[@]}" -e inject="pwrite64:signal=KILL:when=$1" -p "$pid" 3>&- &
	tracer=$!
	until_so 30 is_traced "$pid"
	run cell -q db rename "$old" "$new"
	kill -9 $tracer 2>/dev/null || true
	wait $tracer || true
	[ "$status" -ne 0 ] || [ "$(node_pids celldb)" != "$pid" ]
}

@test "celldb is killed at its commits" {
	[ "$(id -u)" -eq 0 ] || skip "only root may trace a cell"
	for ((n = 1; ; n += ${RENAME_STRIDE:-9})); do
		celldb_killed_at $n || break
		node_restart
		# The command repeats some calls by itself.
		if [ "$status" -ne 0 ]; then
			until_so 30 health_advises
			${output##*to finish: }
		fi
		moved_check
	done
	[ $n -gt 20 ]
	moved_check
}

@test "a stored rename outlasts a restore and keeps others out, and a refusal undoes it" {
	cell -q db replicate post --to local
	install -m 644 "$CELL_TOP/tests/formats/db-rename-1" "$CELL_STATEDIR/celldb/rename"
	cell -q backup "$dir/node.tar"
	kill "$core"
	wait "$core"
	rm -r "$CELL_STATEDIR"
	cell -q restore "$dir/node.tar"
	node_run
	until_so 30 health_advises
	run -1 cell db rename v0 other
	[[ $output == *'run: cell db rename v0 v1'* ]]

	declare_as v1
	cell -q db put v1/plain id=2
	run -7 cell db rename v0 v1
	contents v0 | diff "$dir/before" -
	until_so 30 cell -q health celldb
}

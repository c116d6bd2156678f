#!/usr/bin/env bats
# Building without the cells: what lock and cache are worth, and what may not change.

load "$CELL_TOP/tests/lib/node"

setup_file() {
	node_start "sandbox = none"
	export dir core
}

teardown_file() {
	node_stop
}

setup() {
	project_enter "$dir/$BATS_TEST_NUMBER"
	flags="-I$CELL_BUILD/include"
	cell -q run validate
	cat >x.c <<-'C'
		#include <cell/cell.h>
		struct [[cell::message]] order { [[validate::range(1, 9)]] int32_t amount; };
		struct [[cell::message]] other { [[validate::range(1, 9)]] int32_t amount; };
		int f(struct cell_call *call, const struct order *order) { return order_check(call, order); }
	C
}

# pid CELL: the process of its only instance
pid() { node_pids "$1"; }

# ended PID: it has
ended() { while kill -0 "$1" 2>/dev/null; do sleep 0.01; done; }

@test "a provider that is stopped: lock and cache build it, with one warning" {
	cellc $flags -c x.c
	mv x.o before.o
	cell -q retire validate
	run -0 cellc $flags -c x.c
	[ "${lines[0]}" = "cellc: warning: cell 'validate' is not running: using the answers stored in .cell [-Wcell=validate]" ]
	[ "$(grep -c warning <<<"$output")" -eq 1 ]
	cmp x.o before.o
	# Nobody confirmed that this is still so.
	run -1 cellc $flags -Werror -c x.c
}

@test "a provider that is stopped, and no cache: what to run, at the attribute" {
	cell -q retire validate
	run -1 cellc $flags -c x.c
	[ ! -e x.o ]
	[ "${lines[0]}" = "x.c:2:36: error: cell 'validate' is not running and .cell has no answer from it [-Wcell=validate]" ]
	[[ $output == *"note: run: cell run validate"* ]]
	[[ $output == *"note: or leave it out: cellc --features validate=off"* ]]
	[ "$(grep -c 'error:' <<<"$output")" -eq 1 ]
	[[ $output != *"note: not running"* ]]
	# And what is cached is of no use for what has changed since.
	cell -q run validate
	cellc $flags -c x.c
	cell -q retire validate
	sed -i '2s/9/8/' x.c
	rm x.o
	run -1 cellc $flags -c x.c
	[ ! -e x.o ]
	[ "${lines[0]}" = "x.c:2:36: error: cell 'validate' is not running and .cell has no answer from it for the changed declaration [-Wcell=validate]" ]
	[[ $output != *"x.c:3:"* ]]
}

@test "two jobs that meet cell::remote in one header both see that the cell runs" {
	printf '[cell]\nname = salut\nexec = %s/cells/greeter/greeter\n' "$CELL_BUILD" >"$dir/salut.cell"
	cell -q run "$dir/salut.cell"
	printf '#include <cell/cell.h>\n[[cell::remote(salut = "salut")]];\n' >r.h
	echo '#include "r.h"' | tee a.c >b.c
	make -j2 -f /dev/null CC=cellc CFLAGS="$flags -Werror" a.o b.o
	cell -q retire salut
}

@test "cell::remote of a cell that is gone: as it was, whoever remembers" {
	printf '[cell]\nname = hola\nexec = %s/cells/greeter/greeter\n' "$CELL_BUILD" >"$dir/hola.cell"
	cell -q run "$dir/hola.cell"
	printf '#include <cell/cell.h>\n[[cell::remote(hola = "hola")]];\n' >r.c
	cellc $flags -c r.c
	cp -r .cell before
	rm "$dir/hola.cell"
	cell -q retire hola
	old=$(pid macro)
	kill "$old"
	ended "$old"
	for i in 1 2; do
		run -0 cellc $flags -c r.c
		[ "${lines[0]}" = "cellc: warning: cell 'hola' is not running: using the answers stored in .cell [-Wcell=cell]" ]
		[ "$(grep -c warning <<<"$output")" -eq 1 ]
		diff -r -x commands .cell before
	done
	# A fresh clone has no word of who answered.
	rm -r .cell/state
	run -0 cellc $flags --locked -c r.c
	cellc $flags --frozen -Werror -c r.c
	# Other text needs it.
	sed -i 's/hola =/hallo =/' r.c
	run -1 cellc $flags -c r.c
	[ "${lines[0]}" = "r.c:2:16: error: cell::remote: cell 'hola' is not running [-Wcell=cell]" ]
}

@test "a macro cell that restarted knows what it is asked about" {
	printf '[cell]\nname = hola\nexec = %s/cells/greeter/greeter\n' "$CELL_BUILD" >"$dir/hola.cell"
	cell -q run "$dir/hola.cell"
	printf '#include <cell/cell.h>\n[[cell::remote(hola = "hola")]];\n' >r.c
	cellc $flags -c r.c
	old=$(pid macro)
	kill "$old"
	ended "$old"
	cellc $flags -Werror -c r.c
	# And notices that it is another cell now.
	sed -i 's/greeter\/greeter/pinger\/pinger/' "$dir/hola.cell"
	cell -q retire hola
	cell -q run "$dir/hola.cell"
	old=$(pid macro)
	kill "$old"
	ended "$old"
	run -1 cellc $flags --locked -c r.c
	[[ $output == *".cell/cell.schema.lock would change, and --locked forbids that"* ]]
	[[ $output == *"note: schema hola has changed"* ]]
	rm "$dir/hola.cell"
	cell -q retire hola
}

@test "--locked: what differs is said by name, with what mends it, and nothing is written" {
	run -1 cellc $flags --locked -c x.c
	[ ! -e x.o ]
	[ -z "$(ls .cell)" ]
	[ "$output" = "$(cat <<-'TXT'
		cellc: error: .cell/cell.schema.lock and .cell/validate.schema.lock would change, and --locked forbids that
		cellc: note: struct order of x.c is new
		cellc: note: struct other of x.c is new
		cellc: note: if that is right: cell fetch x.c, and commit .cell
	TXT
	)" ]
	cellc $flags -c x.c
	cp -r .cell before
	cellc $flags --locked -Werror -c x.c
	sed -i '2s/9/8/; s/amount; };/amount; int32_t more; };/' x.c
	rm x.o
	run -1 cellc $flags --locked -c x.c
	[ ! -e x.o ]
	[[ $output == *"note: struct order of x.c has changed: field more = 2"* ]]
	# The text that people may want to see, and no hashes.
	[[ $output == *"+"*"__builtin_offsetof(struct order, more)"* ]]
	[[ $output != *"blake2b"* && "$(wc -l <<<"$output")" -lt 60 ]]
	diff -r -x commands .cell before
	# What it says does mend it.
	eval "$(sed -n 's/^cellc: note: if that is right: \(.*\), and commit .cell$/\1/p' <<<"$output")"
	cellc $flags --locked -c x.c
}

@test "a lock of format 1 builds as it is, and its numbers stay" {
	cp -r "$CELL_TOP/tests/formats/lock-1/." .
	cp -r .cell before
	cellc $flags --frozen -Werror -c shop.c
	diff -r before .cell
	cell -q run celldb
	sed -i 's/.*note;/&\n\tint32_t more;/' shop.c
	cellc $flags -c shop.c
	run grep '^kept' .cell/cell.schema.lock
	[ "$output" = "$(cat <<-'TXT'
		kept shop.c struct:order field amount = 1
		kept shop.c struct:order field more = 4
		kept shop.c struct:order field note = 3
		kept shop.c struct:order reserved 2 = gone
		kept shop.c struct:order wire 1 amount = int32
		kept shop.c struct:order wire 3 note = string
		kept shop.c struct:order wire 4 more = int32
	TXT
	)" ]
	# What did not change is as it was.
	diff -B -I '^cell-lock' before/db.schema.lock .cell/db.schema.lock
}

@test "the locks of the last release hold, though its providers have gained macros" {
	cp -r "$CELL_TOP/tests/formats/lock-1-released/." .
	cp -r .cell before
	cellc $flags --frozen -Werror -c shop.c
	cellc $flags --start --locked -Werror -c shop.c
	diff -r before .cell
	cellc $flags -Werror -c shop.c
	for ns in cell db; do
		diff -B -I '^cell-lock' before/$ns.schema.lock .cell/$ns.schema.lock
	done
	# A new macro gets its line when it is used. Other declarations stay as they are.
	sed -i 's/const char .note;/[[cell::renamed(from = "note")]] const char *remark;/' shop.c
	cellc $flags -c shop.c
	cellc $flags --frozen -c shop.c
	grep -qx 'kept shop.c struct:order field remark = 2' .cell/cell.schema.lock
	diff -B -I '^cell-lock' before/db.schema.lock .cell/db.schema.lock
	# So does a new argument.
	echo 'struct [[db::table(replicate = "raft")]] seat { [[db::key]] uint64_t id; };' >>shop.c
	cellc $flags -c shop.c
	cellc $flags --frozen -c shop.c
}

@test "--offline and --frozen: no cell is asked, in a place without a network" {
	cellc $flags -c x.c
	mv x.o before.o
	cp -r .cell before
	alone() { unshare -rn env CELL_RUNDIR=/nonexistent "$@"; }
	unshare -rn true 2>/dev/null || alone() { env CELL_RUNDIR=/nonexistent "$@"; }
	for mode in --offline --frozen; do
		run -0 alone cellc $flags $mode -Werror -c x.c
		[ -z "$output" ]
		cmp x.o before.o
		diff -r -x commands .cell before
	done
	sed -i 's/9/8/' x.c
	rm x.o
	for mode in --offline --frozen; do
		run -1 alone cellc $flags $mode -c x.c
		[ ! -e x.o ]
		[[ ${lines[0]} == "x.c:2:"*": error: "*": .cell has no answer from cell '"*"' for the changed declaration, and --offline forbids asking it"* ]]
		diff -r -x commands .cell before
	done
	# --frozen forbids what --offline would only write down: here, a use that is gone.
	git init -q . 2>/dev/null
	sed -i 's/8/9/; 3d' x.c
	run -1 alone cellc $flags --frozen -c x.c
	[[ $output == *"struct other of x.c is gone"* ]]
	diff -r -x commands .cell before
	alone cellc $flags --offline -c x.c
	run grep -c 'struct:other' .cell/validate.schema.lock
	[ "$output" = 0 ]
}

@test "without a node and without a memory the macro cell is what is missing" {
	mkdir bare
	cd bare
	printf '#include <cell/cell.h>\nstruct [[cell::message]] m { int32_t n; };\n' >m.c
	CELL_RUNDIR="$dir/nowhere" run -1 cellc $flags -c m.c
	[ "${lines[0]}" = "m.c:2:10: error: cell 'macro' is not running and .cell has no answer from it [-Wcell=cell]" ]
	[[ $output == *"note: run \`cell up\`, and then cellc with --start"* ]]
	[[ $output != *"cell=off"* ]]
	[ ! -e m.o ]
}

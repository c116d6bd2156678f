#!/usr/bin/env bats
# cell new --app: an application in plain C, from nothing to its tests.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/until"

setup() {
	compile_setup
	dir=$(folder_new app)
	mkdir "$dir/tmp"
	export CELL_RUNDIR=$dir/run CELL_STATEDIR=$dir/state TMPDIR=$dir/tmp CELL_TELEMETRY_HTTP=off
	cd "$dir" || return
	cell -q new --app shop
	cd shop || return
	# What the make that runs the tests was told is not for the one under test.
	unset MAKEFLAGS MFLAGS MAKEOVERRIDES CC
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	cell -q down --force || true
	[ -z "$(pgrep -af -- "$dir")" ] || { pgrep -af -- "$dir"; return 1; }
	rm -rf "$dir"
}

# as_git ...: git without anybody's settings
as_git() {
	env HOME="$dir" GIT_CONFIG_NOSYSTEM=1 git -c user.name=me -c user.email=me@localhost "$@"
}

# Only the instance that has no process tells of the failure. Both name the same sandbox.
waits_beside_ready() {
	cell ps --json shop | json_says '.instances | length == 2 and .[0].reason == ""
		and (.[1].reason | contains("bad config")) and .[1].state != "starting"
		and .[0].sandbox == .[1].sandbox'
}

@test "a checkout with CRLF leaves the script as it is" {
	as_git init -q
	as_git add .
	as_git commit -qm first
	as_git clone -q -c core.autocrlf=true . ../clone
	grep -q $'\r' ../clone/shop.c
	cmp test.sh ../clone/test.sh
}

@test "builds once, answers, and shows who called whom" {
	cell -q build >"$dir/made" 2>&1 || { cat "$dir/made"; false; }
	[ -z "$(grep -E 'warning|error:' "$dir/made")" ]
	run -0 cell -q build
	[[ $output != *CC* && $output != *LD* ]]
	[ "$(build/client ada 5)" = "ada has 5" ]
	[ "$(build/client ada 7)" = "ada has 12" ]
	# The caller's span is the parent of the service's.
	until cell trace --json last 2>/dev/null | json_says '[.spans[].name] | index("put") and index("deposit")'; do
		sleep 0.05
	done
	cell trace --json last >"$dir/trace"
	[ "$(jq -r '(.spans[] | select(.name == "put") | .span) as $put |
		.spans[] | select(.name == "deposit") | .parent == $put' "$dir/trace")" = true ]
	run -2 build/client ada 0
	[[ $output == *"amount: 0 is not within 1 and 1000000"* ]]
	# What a user reads first fits on a screen or two.
	[ "$(cat shop.h shop.c client.c | sed 's,/\*.*\*/,,' | grep -c '[^[:space:]]')" -lt 60 ]
	# What is started again with another build is the new one.
	compile_by_make
	sed -i 's/+= in->amount/+= 2 * in->amount/' shop.c
	cell -q build
	[ "$(build/client bob 4)" = "bob has 8" ]
	# A program that cannot start leaves the old instance, with its memory.
	echo '[[cell::start]] static int boot(struct cell_call *c) { return cell_refuse(c, CELL_INTERNAL, "bad config"); }' >>shop.c
	run -1 cell -q build
	[[ $output == *"bad config"* ]]
	[ "$(build/client bob 4)" = "bob has 16" ]
	until_so 30 waits_beside_ready
	sed -i '$d; s/2 \* in->amount/3 * in->amount/' shop.c
	cell -q build
	[ "$(build/client eve 4)" = "eve has 12" ]
	[ "$(build/client eve 4)" = "eve has 24" ]
}

@test "passes its tests twice, leaves nothing, and does so in a clone" {
	# The first test builds with the default, -O2.
	compile_by_make
	# Plain make builds, or says what does; no other compiler leaves an object.
	run ! make -s build/shop.o
	[[ $output == *"use \`cell build\`"* ]]
	[ "$(grep -c "error:" <<<"$output")" -eq 1 ]
	run make -s CC=gcc
	[[ $output == *"'gcc' is not cellc: use \`cell build\`"* ]]
	[ -z "$(ls build 2>/dev/null)" ]
	cell -q build
	make -s
	as_git init -q .
	as_git add -A
	as_git commit -q -m all
	run -0 cell -q test -- -s
	[ "$output" = $'ok: the service, linked in\nok: the service, as a cell' ]
	cell -q test -- -j 2 test
	[ -z "$(ls "$dir/tmp")" ]
	[ -z "$(pgrep -af -- "$dir/tmp")" ]
	# What the test needed is known from now on, and nothing else has changed.
	[ -z "$(as_git status --porcelain | grep -vE '\.cell/(generated|cell\.schema\.lock)')" ]
	cell -q down
	as_git add -A
	as_git commit -q -m tested
	as_git clone -q . "$dir/clone"
	cd "$dir/clone"
	export CELL_RUNDIR=$dir/run2
	# As a build server does it: without a node, with what was committed.
	cell -q check --offline
	CELLC_FLAGS=--frozen make -s
	make -s clean
	cell -q build --frozen -- -s
	[ -x build/client ]
	run -4 cell ps
	[ -z "$(as_git status --porcelain)" ]
	run -0 cell -q test
	[[ $output == *"ok: the service, linked in"*"ok: the service, as a cell"* ]]
	[ -z "$(ls "$dir/tmp")" ]
	# A build may be forbidden to change what was reviewed.
	make -s clean
	cell -q build --locked -- -s
	[ "$(build/client ada 5)" = "ada has 5" ]
	[ -z "$(as_git status --porcelain)" ]
	sed -i 's/1000000/2000000/' shop.h
	run ! cell -q build --locked -- -s
	[[ $output == *"--locked forbids that"* ]]
	[ "$(as_git status --porcelain)" = " M shop.h" ]
}

@test "builds again with every change, until Ctrl-C" {
	compile_by_make
	cell build --watch >"$dir/watched" 2>&1 3>&- &
	watch=$!
	until_so 60 prints 1 grep -c 'waiting for a change' "$dir/watched"
	[ "$(build/client ada 5)" = "ada has 5" ]
	sed -i 's/+= in->amount/+= 3 * in->amount/' shop.c
	until_so 60 prints 2 grep -c 'waiting for a change' "$dir/watched"
	[ "$(build/client ada 5)" = "ada has 15" ]
	# A mistake is said, and waited over.
	sed -i 's/range(1, /rang(1, /' shop.h
	until_so 60 prints 3 grep -c 'waiting for a change' "$dir/watched"
	grep -q "validate::rang: cell 'validate' provides no such macro (did you mean 'range'?)" "$dir/watched"
	kill -INT "$watch"
	status=0
	wait "$watch" || status=$?
	[ "$status" -eq 0 ]
}

@test "a test's node has the cluster that a rate limit needs" {
	compile_by_make
	sed -i 's/cell::handler, /&coord::rate_limit(1000), /' shop.c
	grep -q rate_limit shop.c
	sed -i 's/^\[uses\]/&\ncoord = app/' shop.cell
	cell -q test -- -s
}

@test "a program that lacks a change is packed only with a warning" {
	compile_by_make
	cell -q build -- -s
	run -0 cell registry bundle .
	[[ $output != *warning* ]]
	touch -r .cell/state/built -d '0.01 seconds' client.c
	run -0 cell registry bundle .
	[[ $output == *'warning: client.c has changed'* ]]
	# A copy gives the files new times, in any order.
	touch .cell/state/built
	touch -r .cell/state/built -d '0.01 seconds' client.c
	run -0 cell registry bundle .
	[[ $output != *warning* ]]
	touch -d '1 minute ago' build/shop .cell/state/built
	touch -d '2 minutes ago' -- *.[ch]
	echo 'wrong' >>client.c
	run ! cell -q build -- -s -o build/shop
	run -0 cell registry bundle .
	[[ $output == *'warning: client.c has changed since shop was last built'* ]]
	# The cell's program need not be linked again.
	sed -i '$d' client.c
	cell -q build -- -s -o build/shop
	run -0 cell registry bundle .
	[[ $output != *warning* ]]
}

@test "a program that lacks a change of its template is packed only with a warning" {
	compile_by_make
	printf '\xef\xbb\xbfSubject: Hello\r\n' | iconv -f UTF-8 -t UTF-16 >'my mail.txt'
	echo 'struct [[cell::message, mail::template("my mail.txt")]] hello { bool is_new; };' >>shop.c
	cell -q build --fix -- -s
	run -0 cell registry bundle .
	[[ $output != *warning* ]]
	touch -d '1 minute' 'my mail.txt'
	run -0 cell registry bundle .
	[[ $output == *'warning: my mail.txt has changed since shop was last built'* ]]
}

@test "the first table needs no more than its attributes" {
	compile_by_make
	cat >>shop.c <<-'C'
		struct [[db::table]] member { [[db::key, db::serial]] uint64_t id; [[db::unique]] const char *name; };
		struct [[db::table]] club { [[db::key]] uint64_t id; };
	C
	# cellc alone starts nothing, and says so once for each provider.
	cell -q up
	run ! make -s CC=cellc build/shop.o
	[ "$(grep -c "error: cell 'celldb' is not running" <<<"$output")" -eq 1 ]
	[ -z "$(grep -o 'error: .*' <<<"$output" | sort | uniq -d)" ]
	[[ $output == *"use \`cell build\`, which starts the cells that the source and .cell/project name"* ]]
	# One that cannot start.
	mkdir -p "$CELL_STATEDIR"
	touch "$CELL_STATEDIR/celldb"
	run -1 cell build --fix -- -s build/shop.o
	[ "$(grep -c "error:" <<<"$output")" -eq 1 ]
	[[ $output == *"error: cell 'celldb' could not be started"*"see its log: cell logs celldb"* ]]
	cell -q down
	rm "$CELL_STATEDIR/celldb"
	cell -q build --fix -- -s build/shop.o
	[ "$(cell db count member)" -eq 0 ]
	# A test that compiles nothing has it, too.
	printf 'look: build/shop.o\n\tcell ps | grep " celldb .*ready"\n' >>Makefile
	cell -q test -- -s look
}

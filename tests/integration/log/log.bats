#!/usr/bin/env bats
# What cells say: read, tagged, limited, kept, followed.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/until"

setup() {
	node_folder logs
	cell -q init
	grep -qx 'log = log' "$CELL_RUNDIR/node.conf"
	cell -q up
}

teardown() {
	cell -q down --force || true
	rm -rf "$dir"
}

# shows TEXT: the logs have it, now or soon
shows() {
	until cell logs -n 0 2>/dev/null | grep -q -- "$1"; do
		[ "$((tries++))" -lt 250 ] || { cell logs -n 0; return 1; }
		sleep 0.02
	done
}

# chatty COMMAND: a cell called chatty that runs it with sh, and ends
chatty() {
	mkdir -p "$dir/chatty"
	printf '#!/bin/sh\n%s\n' "$1" >"$dir/chatty/chatty"
	chmod +x "$dir/chatty/chatty"
	printf '[cell]\nexec = chatty\nrestart = never\ninit = yes\nready-timeout = 2s\n[log]\nrate = %s\n' \
		"${2:-1000}" >"$dir/chatty/chatty.cell"
	run cell run "$dir/chatty"
}

@test "tags each line with its cell and instance" {
	cell -q run greeter
	shows 'greeter/[0-9]* *info .*event=ready'
	[ "$(cell logs greeter --json | jq -r 'select(.text | contains("event=ready")) | .cell, .level' | paste -sd' ')" = \
		"greeter info" ]
	grep -q '^20[0-9-]*T[0-9:.]*Z greeter/[0-9]* [0-9]* level=' "$CELL_STATEDIR/log/greeter.log"
}

@test "reads each cell once, also those that started with it" {
	reads_once() {
		[ "$(cell logs --stats --json | jq .sources)" -eq \
			"$(cell ps --json | jq '[.instances[] | select(.pid > 0 and .cell != "log")] | length')" ]
	}
	until_so 10 reads_once
	cell -q retire log
	until_so 10 reads_once
}

@test "a terminal shows what cells and users write, and obeys none of it; a pipe has the bytes" {
	evil=$(printf 'cod\342\200\256gpj\033]0;owned\007')
	shown='cod\u202egpj\x1b]0;owned\a'
	export evil
	chatty "printf 'here is %s\\n' '$evil' >&2; exit 7"
	shows 'here is'
	[ "$(cell greeter "$evil")" = "Hello, $evil!" ]
	# The log has no control characters (cell-log(8)).
	[[ "$(cell logs chatty)" = *$'here is cod\342\200\256gpj?]0;owned?' ]]
	[ "$(cell logs chatty --json | jq -r .text | tail -1)" = $'here is cod\342\200\256gpj?]0;owned?' ]
	# Whatever is asked, with that for a name or in what comes back.
	for line in 'cell logs chatty' 'cell greeter "$evil"' 'cell ps -a' 'cell health "$evil"' \
		'cell "$evil"' 'cell call greeter "$evil"' 'cell discover -n "$evil"' 'cell logs -m "$evil"'; do
		script -qec "$line" /dev/null </dev/null >"$dir/seen" || true
		run grep -c -e $'\342\200\256' -e $'\033]' -e $'\007' "$dir/seen"
		[ "$output" = 0 ] || { echo "$line"; cat -v "$dir/seen"; return 1; }
	done
	[[ "$(script -qec 'cell logs chatty' /dev/null </dev/null)" = *'here is cod\u202egpj?]0;owned?'* ]]
	[[ "$(script -qec 'cell greeter "$evil"' /dev/null </dev/null)" = *"Hello, $shown!"* ]]
}

@test "keeps the last words of a cell that dies" {
	chatty 'echo some last words >&2; exit 7'
	[ "$status" -eq 8 ]
	shows 'some last words'
}

@test "limits a cell that says too much, counts repeats, and says both" {
	chatty 'i=0; while [ $i -lt 500 ]; do echo "line $i" >&2; i=$((i + 1)); done; exit 1' 20
	# It is said every now and then: in one line, or in several.
	until [ "$(cell logs -n 0 chatty | awk -F '[= ]' '/event=lines_dropped lines=[0-9]+ rate=20/ {
		for (i = 1; i < NF; i++) if ($i == "lines") sum += $(i + 1) } END { print sum + 0 }')" -ge 400 ]; do
		[ "$((tries++))" -lt 250 ]
		sleep 0.02
	done
	[ "$(cell logs -n 0 chatty | grep -c ' line ')" -le 45 ]
	chatty 'for i in 1 2 3 4 5; do echo the same >&2; done; echo other >&2; exit 1'
	shows 'event=line_repeated times=4'
	[ "$(cell logs -n 0 chatty | grep -c 'the same')" -eq 1 ]
	[ "$(cell logs --stats --json | jq '.repeated >= 4 and .dropped > 400')" = true ]
}

@test "the limit holds for a cell that has ended before the log cell reads it" {
	cell logs -n 0 >/dev/null
	old=$(cell ps --json | jq '.instances[] | select(.cell == "log") | .pid')
	kill -STOP "$old"
	cell -q retire log &
	is_draining() { cell ps --json | jq -e 'any(.instances[]; .cell == "log" and .state != "ready")'; }
	until_so 10 is_draining
	chatty 'i=0; while [ $i -lt 500 ]; do echo "line $i" >&2; i=$((i + 1)); done; exit 1' 20
	kill -CONT "$old"
	wait $!
	shows 'event=lines_dropped lines=48[0-9] rate=20'
}

@test "lets nothing through that steers a terminal" {
	chatty "printf 'a\\033[2Jb\\377c\\n' >&2; exit 1"
	shows 'a?\[2Jb?c'
	[ "$(cell logs -n 0 | grep -c $'\033')" -eq 0 ]
}

@test "finds by cell, level, text and number of lines" {
	chatty 'echo "level=warn one" >&2; echo "level=err two" >&2; echo three >&2; exit 1'
	shows three
	[ "$(cell logs chatty -l warn -n 0 --json | jq -r .level | sort -u | paste -sd' ')" = "err warn" ]
	[ "$(cell logs chatty -l err -n 0 -g two --json | jq -s length)" -eq 1 ]
	[ "$(cell logs -n 2 --json | jq -s length)" -eq 2 ]
	[ "$(cell logs --since 1h -n 0 chatty --json | jq -s length)" -ge 3 ]
	run -3 cell logs nosuchcell
	[[ $output == *"no such cell: 'nosuchcell'"* ]]
}

@test "follows, over a death of the log cell, and misses nothing" {
	cell logs -f -n 0 >"$dir/followed" 2>&1 &
	follow=$!
	cell -q run greeter
	until_so 60 grep -q 'greeter/.*event=ready' "$dir/followed"
	kill -9 "$(cell ps log --json | jq '.instances[0].pid')"
	cell -q run --new greeter
	until_so 60 prints 2 grep -c 'greeter/.*event=ready' "$dir/followed" || { cat "$dir/followed"; false; }
	kill "$follow"
	# What was said before its death is still known.
	[ "$(cell logs -n 0 | grep -c 'greeter/.*event=ready')" -eq 2 ]
}

@test "who follows over a restart of the node gets the log cell that is there, not one more" {
	cell logs -f -n 0 >"$dir/followed" 2>&1 3>&- &
	follow=$!
	follows() { cell logs --stats --json | json_says '.followers == 1'; }
	until_so 10 follows
	cell -q down -d 100ms
	cell -q up
	until_so 10 follows
	[ "$(cell ps log --json | jq '.instances | length')" -eq 1 ]
	kill "$follow"
}

@test "levels are changed live, on every instance" {
	cell -q run greeter
	cell -q run --new greeter
	run -0 cell logs greeter --set debug
	[[ $output == *"2 instances of greeter log at 'debug' from now on" ]]
	cell call greeter greet '{"name": "x"}' >/dev/null
	shows 'greeter/[0-9]* *debug'
	run -2 cell logs greeter --set loud
	run -2 cell logs --set debug
	run -3 cell logs pinger --set debug
}

@test "a node without a log cell says where lines are" {
	cell -q down
	sed -i 's/^log =/; &/' "$CELL_RUNDIR/node.conf"
	cell -q up
	cell -q run greeter
	for words in logs "logs greeter" "logs -f greeter" "logs --stats"; do
		# shellcheck disable=SC2086 # words
		run -3 timeout 10 cell $words
		[[ $output == *"this node has no log cell"* ]]
	done
	# None was started to be asked.
	[ -z "$(cell ps | awk '$2 == "log"')" ]
}

#!/usr/bin/env bats
# cell-host, between scripted callers and a scripted program: see the folder host.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/until"
load "$CELL_TOP/tests/lib/wakeups"

# The schema has every file twice, with and without comments.
setup_file() {
	local flag
	for flag in --include_source_info --fatal_warnings; do
		protoc -I "$CELL_TOP/proto" -I "$BATS_TEST_DIRNAME" --include_imports "$flag" \
			-o /dev/stdout script.proto
	done | cat >"$BATS_FILE_TMPDIR/schema"
}

# Become the command, as an ordinary user of a machine that has no cgroups.
hide_cgroups() {
	exec unshare --map-root-user --mount sh -euc 'mount -t tmpfs -o ro none /sys/fs/cgroup
		exec unshare --user --map-user=1000 --map-group=1000 "$@"' - "$@"
}

setup() {
	export NODE_NAME=host$$-$BATS_TEST_NUMBER
	if [[ $BATS_TEST_DESCRIPTION == "without a sandbox"* ]]; then
		node_start "sandbox = none"
	elif [[ $BATS_TEST_DESCRIPTION == "without cgroups"* ]]; then
		unshare --map-root-user --mount true 2>/dev/null || skip "no mount namespace: not permitted here"
		NODE_IN=hide_cgroups node_start "log = log"
	else
		node_start "log = log"
	fi
	mkdir "$dir/script"
	cp "$BATS_TEST_DIRNAME"/{frames,program}.py "$BATS_FILE_TMPDIR/schema" "$dir/script"
}

teardown() { node_stop; }

# start [LINE...]: run $EXEC, or program.py, with $VARIABLES and more lines after those of [cell]
start() {
	printf '%s\n' "[sandbox]" "files = frames.py program.py schema" "${VARIABLES:+env = $VARIABLES}" \
		"[cell]" "name = script" "language = python" "exec = ${EXEC:-/usr/bin/python3 -S program.py}" "restart = never" \
		"ready-timeout = 50s" "$@" >"$dir/script/script.cell"
	chmod -R a+rX "$dir/script"
	cell run "$dir/script"
}

host() { node_pids script; }
program() { pgrep -P "$(host)"; }
story() { /usr/bin/python3 -BS "$BATS_TEST_DIRNAME/caller.py" "$1" "$(host)" "${@:2}"; }
open_gate() { kill -USR1 "$(host)"; }

# ask COMMAND...: the program's answer
ask() {
	local reply
	reply=$(cell call script Do "{\"text\": \"$*\"}") || return
	reply=${reply%\"*}
	echo "${reply##*\"}"
}

has() { [ "$(ask count "$2")" -ge "$1" ]; }
ps_says() { [[ $(cell ps -a --json script) == *"$1"* ]]; }
log_has() { [[ $(cell logs -n 0 script) == *"$1"* ]]; }
core_sleeps() {
	local before
	before=$(grep ctxt_switches "/proc/$core/status")
	sleep 1.1 # longer than any pause between two measurements
	[ "$(grep ctxt_switches "/proc/$core/status")" = "$before" ]
}
is_gone() { [ ! -e "$1" ]; }
is_one() { [ "$("$1" | wc -l)" -eq 1 ]; }

@test "a host that polls does not sleep between calls, and sleeps when they stop" {
	VARIABLES=CELL_WAKE=spin start
	[ "$(sleeps_per_100_calls "$(host)" script)" -le 25 ]
	until_so 30 is_asleep "$(host)"
}

@test "a host that must not poll sleeps twice a call" {
	VARIABLES="CELL_WAKE=spin CELL_BUSY_POLL=0" start
	count=$(sleeps_per_100_calls "$(host)" script)
	[ "$count" -gt 5 ]
	[ "$count" -le 250 ]
}

@test "forwards all four kinds of call and errors, and counts calls" {
	start
	[[ $(cell call script Echo '{"text": "Ada"}') == *'"Ada"'* ]]
	[ "$(cell call script Many '{"text": "3 1"}' | jq -j .text)" = 012 ]
	[ "$(cell top --json -n 50ms script | jq '.instances[0].methods[] | select(.method == "Script/Many").calls')" -eq 1 ]
	open_gate
	[[ $(printf '{}\n{}\n' | cell call script Sum) == *'"2"'* ]]
	[[ $(yes '{"text": "enough"}' | cell call script Sum) == *'"0"'* ]]
	story duplex
	run -3 ask dance
	[[ $output == *"no command 'dance'"* ]]
}

@test "answers OPS together with the program" {
	start
	ask set ill no database
	run -8 cell health -t 30s script
	[[ $output == *"no database"* ]]
	ask set ill
	cell health -t 30s script
	cell logs script --set warn,db=debug
	run -2 cell logs script --set loud
	[ "$(ask get level)" = warn,db=debug ]
	[[ $(cell describe script) == *"Every item comes back."* ]]
	files=$(cell call script Ops.Schema | jq -r '.file_descriptor_set // .fileDescriptorSet' |
		base64 -d | protoc -I /usr/include --decode google.protobuf.FileDescriptorSet \
		google/protobuf/descriptor.proto | sed -n 's/^  name: //p' | xargs)
	[ "$files" = "common.proto ops.proto google/protobuf/descriptor.proto auth_marks.proto script.proto" ]
}

@test "a stream goes as fast as its reader, in both directions" {
	start
	story slow_reader
	story slow_program
}

@test "a cancel, or the caller's end, reaches the program" {
	start
	story cancel
}

@test "passes metadata and deadlines on, keeps the deadlines, and lets nobody forge who calls" {
	start
	story metadata
	story deadline
}

@test "takes messages and payloads of 16 MiB, and no more" {
	start
	story largest
}

@test "holds a bounded amount of requests" {
	start
	story many_large
}

@test "large requests of many callers wait until the cell has memory for them" {
	start "[limits]" "memory = 128M"
	story large_callers
	story large_streams
}

notes_in_flight() {
	cell top --json -n 50ms script |
		jq -e ".instances[0].methods[] | select(.method == \"Script/Note\").in_flight == $1"
}

@test "payloads wait until the cell has memory for them" {
	start "[limits]" "memory = 128M"
	callers=()
	for _ in 1 2 3; do
		ring_caller script cell.script.v1.Script/Note payload 5000000 3>&- &
		callers+=($!)
	done
	until_so 30 notes_in_flight 3
	story only_one_arrives
	open_gate
	for caller in "${callers[@]}"; do wait "$caller"; done
}

@test "holds a bounded amount of unread replies" {
	start
	story unread
}

@test "refuses calls beyond its limit, and recovers" {
	start
	story too_many
}

@test "loses no one-way call of callers that are far ahead and exit" {
	start
	story posts
	ring_caller script cell.script.v1.Script/Note 1500
	until_so 30 has 1790 arrived
	open_gate
	until_so 30 has 2600 notes
}

@test "a drain waits for one-way calls, and the program's last words are logged" {
	start
	pid=$(host) program=$(program)
	story large_posts
	until_so 30 has 32 arrived
	kill -TERM "$pid"
	until_so 30 log_has "event=drain handlers="
	# The worst case: all running calls end at once, after the goaway's grace, with 11 unread.
	kill -STOP "$pid"
	kill -USR1 "$program"
	sleep 0.3
	kill -CONT "$pid"
	until_so 30 ps_says "exited with status 0"
	until_so 30 log_has "leaving after 43 notes"
}

@test "the program calls the cells that it uses, and no others" {
	start "[uses]" "greeter = app" "script = app"
	# More connections than its quota allows at a time.
	[ "$(ask greet greeter 300)" = "Hello, Ada!" ]
	[ "$(ask echo script 3000000)" = True ]
	run ! ask greet log 1
	[[ $output == *" 7 "*"[uses]"* ]]
	run ! ask greet ../x 1
	[[ $output == *" 3 '../x' is not a valid cell name"* ]]
	run ! ask greet é 1
	[[ $output == *" 3 connect.sock expects"* ]]
}

@test "reaps orphans, and a flood of output does not fail the program" {
	start
	[ "$(ask shell 'sleep 0.05 & sleep 0.05 &')" = 0 ]
	until_so 30 is_one program
	cell run log
	log=$(node_pids log)
	kill -STOP "$log"
	run ask shell seq 500000
	kill -CONT "$log"
	[ "$output" = 0 ]
}

@test "the program gets neither the control socket nor blocked signals" {
	EXEC="/usr/bin/grep -h SigBlk /proc/self/status" run ! start
	until_so 30 log_has 0000000000000000
	start
	[ "$(ask shell 'printenv CELL_CONTROL_FD')" != 0 ]
	control=$(readlink "/proc/$(host)/fd/3")
	[[ $(ls -l "/proc/$(program)/fd") != *"$control"* ]]
}

@test "TERM ends a program that is still starting" {
	printf '#!/bin/sh\ntrap "echo got TERM; exit" TERM\nkill $PPID\nsleep 50 &\nwait\n' >"$dir/script/slow"
	chmod +x "$dir/script/slow"
	EXEC=slow run ! start
	until_so 30 log_has "got TERM"
}

@test "says why a program does not start" {
	printf '#!/no/such/python\n' >"$dir/script/lost"
	chmod +x "$dir/script/lost"
	EXEC=lost run ! start
	[[ $output == *"cannot execute "*"lost': its interpreter is missing"* ]]
	EXEC=/usr/bin/true run ! start
	[[ $output == *"the program exited with status 0 before it served"* ]]
	EXEC="/usr/bin/python3 program.py a.B" run ! start
	[[ $output == *"the program's schema: no file defines the service 'a.B'"* ]]
	echo broken >"$dir/script/schema"
	run ! start
	[[ $output == *"the program's schema: "* && $output != *a.B* ]]
}

fails_with_its_own_words() {
	printf '%s\n' 'print("a word of the run before")' 'raise SystemExit(1)' >"$dir/script/program.py"
	run ! start
	[[ $output == *"before it served"*"it said: a word of the run before" ]]
	echo 'import no_such_module' >"$dir/script/program.py"
	run ! start
	[[ $output == *"ModuleNotFoundError: No module named 'no_such_module'"* ]]
	[[ $output != *program_ended* && $output != *"run before"* ]]
	# Node.js and Java write the cause first, and many lines after it.
	printf '%s\n' 'print("Error: the cause", *["    at frame"] * 50, "Runtime v1", sep="\n")' \
		'raise SystemExit(1)' >"$dir/script/program.py"
	run ! start
	[[ $output == *"Error: the cause"* && $output != *"at frame"* ]]
}

@test "a failed start quotes the program, and not the host" {
	fails_with_its_own_words
}

@test "without a sandbox or a log cell, a failed start quotes the program too" {
	fails_with_its_own_words
}

@test "callers and cell ps learn that the program exited or broke the protocol" {
	start
	run -4 ask exit 3
	[[ $output == *"the program exited with status 3"* ]]
	until_so 30 ps_says "exited with status 3"
	start
	run -4 ask garbage
	[[ $output == *"the program broke the protocol: frame of unknown kind 99"* ]]
	until_so 30 ps_says "broke the protocol: frame of unknown kind 99"
}

@test "when the program is killed, only idempotent calls are repeated" {
	start
	ring_caller script cell.script.v1.Script/Note 3>&- &
	again=$!
	ask wait 2>"$dir/once" 3>&- &
	once=$!
	until_so 30 has 2 arrived
	kill -KILL "$(program)"
	wait $once || true
	grep "the program was killed by SIGKILL" "$dir/once"
	until_so 30 has 1 arrived
	until_so 30 is_one host
	open_gate
	wait $again
	has 1 notes
}

@test "a program that runs out of memory is reported so" {
	start "[limits]" "memory = 128M"
	run -4 ask hog
	until_so 30 ps_says "out of memory"
	until_so 30 log_has "out of memory: [limits] memory is 128 MiB"
}

@test "without cgroups the limit is on memory in use, also after an upgrade" {
	start "[limits]" "memory = 128M"
	ps_says "rlimits only"
	# Reserved memory does not count, and what forks share counts once.
	ask reserve 1024
	ask keep 60
	ask fork 3
	until_so 30 core_sleeps
	[ "$(cell ps --json script | jq '.instances[0].memory_bytes')" -gt $((128 << 20)) ]
	cell upgrade
	until_so 30 core_sleeps
	ask keep 100 || true
	# Sooner than the sweep.
	until_so 20 log_has "out of memory: [limits] memory is 128 MiB"
}

@test "without cgroups the memory of child processes counts, too" {
	start "[limits]" "memory = 128M"
	ask keep 70
	ask fork 1 70 || true
	until_so 50 log_has "out of memory"
}

@test "kills a program that does not exit" {
	start
	ask set stay
	run -4 ask close
	[[ $output == *"the program did not exit within 3 s after it stopped serving"* ]]
	until_so 30 ps_says "did not exit"
}

@test "the watchdog ends a frozen program, also without new callers" {
	start "watchdog = 3s"
	story frozen "$(program)"
	until_so 30 ps_says "hung: gave no sign of life"
}

# calls_on_rings SECONDS: connect, pause, earn a loan, and wait for the end of the connection
calls_on_rings() {
	PYTHONPATH=$CELL_TOP/tests/clients/conformance /usr/bin/python3 -BSc "import ring, time
caller = ring.connect('script', 'cell.script.v1.Script/Echo')
time.sleep($1)
for _ in range(16): caller.call()
caller.lifeline.recv(1)"
}

@test "a loan has no guarded method and no stream, and a bad report ends the program" {
	EXEC="/usr/bin/env BORROW=nonsense /usr/bin/python3 -S program.py" start
	calls_on_rings 0
	until_so 30 log_has "lent: Do Echo Note."
	until_so 30 ps_says "a bad packet on loans.sock"
}

# The 16th call ends during a short one, and the call after it never ends.
overlapping_calls_get_a_loan() {
	PYTHONPATH=$CELL_TOP/tests/clients/conformance:$BATS_TEST_DIRNAME /usr/bin/python3 -BSc "import ring, time
from frames import text
caller = ring.connect('script', 'cell.script.v1.Script/Do')
for _ in range(15): caller.send(text('timeout')), caller.receive()
caller.send(text('nap'))
caller.send(text('timeout'))
while caller.peer[ring.TAIL] == caller.own[ring.HEAD]: pass
caller.send(text('wait'))
caller.receive(), caller.receive()"
	until_so 1 log_has "lent: "
}

@test "a caller that always has a call in flight gets a loan" {
	EXEC="/usr/bin/env BORROW=freeze /usr/bin/python3 -S program.py" start
	until_so 60 overlapping_calls_get_a_loan
	kill -KILL "$(program)"
}

@test "the watchdog ends a program that freezes with a ring" {
	EXEC="/usr/bin/env BORROW=freeze /usr/bin/python3 -S program.py" start "watchdog = 3s"
	calls_on_rings 1.5 # the check for a new caller has passed by then
	until_so 30 ps_says "hung: gave no sign of life"
}

@test "without a sandbox, the host ends as the program did and removes its folder" {
	start
	folder=$(tr '\0' '\n' <"/proc/$(program)/environ" | sed -n 's/^CELL_RUNDIR=//p')
	[ "$(stat -c %a "$folder")" = 700 ]
	kill -HUP "$(host)"
	until_so 30 ps_says "killed by SIGHUP"
	is_gone "$folder"
}

@test "run by hand, it says how to start a cell" {
	run -2 cell-host true
	[[ $output == *"cell run"* ]]
}

#!/bin/sh
# Run test programs and bats files, some at a time, and add up what they say.
set -eu

usage() {
	cat <<'TXT'
usage: O=BUILD tests/run.sh [-h] [-b COMMAND] [-m TEXT] TEST... [-- TEST...]

Runs each test and shows its output if it fails (VERBOSE=1: always), in the order given.
Then lists again what failed, for a log that is cut in the middle. Ends with
"N passed, N failed" alone on a line; exits 1 if anything failed or nothing ran.

  *.bats             run with bats; each test in it counts
  *.bats@etcd        its tests with the tag "etcd"
  *.bats@LANGUAGE    its tests with the tag "languages"
  *.bats@ENGINE      its tests with the tag "engines", but not those with "not-ENGINE"
  */conformance@NAME the conformance cases of a language, or "pairs"; each case counts
  *.sh               each line that starts with "ok" or "not ok" counts
  */tests/fuzz/NAME  replays tests/fuzz/corpus/NAME/; each input counts as part of one test
  anything else      counts the checks of its "Checks: N, Failures: N, Errors: N"
                     line, or as one test by its exit status; a line that starts
                     with "SKIPPED: " is a skipped test

-b COMMAND builds the tests after "--". It runs at a low priority beside those before.
-m TEXT is printed after the last test.
A program in BUILD/tests finds the commands of that BUILD, which need not be O.
A test gets the word after "@" in TEST_VARIANT.
Two CPUs run three tests at a time, and up to six while those leave the CPUs idle.
JOBS=N always runs N. A test whose source has a comment "runs alone: REASON" runs before
the others, with no other test beside it.
A program that dies or takes longer than TEST_TIMEOUT seconds (default 300, a
bats test 120) counts as failed. So does a test during which a sanitizer reports anything,
in whichever process: commands, daemons and sandboxed cells. A test that the
machine cannot run counts as skipped; with NO_SKIPS=1 it counts as failed.
With RESULTS_KEY, scripts/results.sh keeps the result of each test.
TXT
}

build='' message=''
while :; do
	case ${1:-} in
	-h | --help) usage; exit 0 ;;
	-b) build=$2 ;;
	-m) message=$2 ;;
	*) break ;;
	esac
	shift 2
done

O=${O:-build}
results_key=${RESULTS_KEY:-}
limit=${TEST_TIMEOUT:-300}
# A test waits for half of its time. More jobs than this push slow tests to their limits.
jobs=${JOBS:-$((($(nproc) * 3 + 1) / 2))}
jobs_max=${JOBS:-$((jobs * 2))}

# This folder holds, for the Nth test: N.name, N.output, N.reports/ of sanitizers, N.pid while it
# runs, and at the end N.said, N.sums and, if it failed, N.failures.
work=$(mktemp -d)
# Cells are other users, and reach their folder for reports.
chmod 711 "$work"
trap 'stop' EXIT
trap 'exit 130' INT TERM
# Each test that ends writes an empty line there, and a clock writes "tick".
mkfifo "$work/ended"
exec 9<>"$work/ended"

# stop: end what still runs, and leave nothing
stop() {
	for pid in "$work"/*.pid; do
		[ ! -e "$pid" ] || kill "$(cat "$pid")" 2>/dev/null || true
	done
	wait
	rm -rf "$work"
}

while sleep 0.5; do echo tick; done >&9 2>/dev/null &
echo $! >"$work/clock.pid"

# The build starts before the environment changes. make names its job server, but keeps it.
# timeout sets no limit here: it passes a signal on to all processes of the build.
if [ -n "$build" ]; then
	MAKEFLAGS=$(printf '%s\n' "${MAKEFLAGS:-}" | sed 's/ --jobserver-[^ ]*//') \
		nice -n 10 timeout 0 sh -c "$build" >"$work/build.output" 2>&1 </dev/null 9>&- &
	echo $! >"$work/build.pid"
fi

BATS_TEST_TIMEOUT=${BATS_TEST_TIMEOUT:-120}
# Check's own 4 s end a sound test on a busy machine.
CK_DEFAULT_TIMEOUT=${CK_DEFAULT_TIMEOUT:-60}
# The output of commands depends on the locale. Each category but C costs every process a file.
# shellcheck disable=SC2046 # names
unset LANG LANGUAGE $(env | sed -n 's/^\(LC_[A-Z_]*\)=.*/\1/p')
LC_CTYPE=C.UTF-8
export O BATS_TEST_TIMEOUT CK_DEFAULT_TIMEOUT LC_CTYPE
CELL_TOP=$(pwd)
export CELL_TOP
# Tests keep here what they make once for the whole run.
export TEST_SHARED="$work/shared"
mkdir "$TEST_SHARED"
# Nobody writes to it, so a read with a time-out is a pause.
mkfifo "$TEST_SHARED/silence"
# A test that calls make starts one of its own, not a part of the one that runs us.
unset MAKEFLAGS MFLAGS MAKELEVEL TEST_LIST RESULTS_KEY SAN V

# use_build FOLDER: the test gets its commands and libraries from there
use_build() {
	O=$1
	case $O in
	/*) CELL_BUILD=$O ;;
	*) CELL_BUILD=$CELL_TOP/$O ;;
	esac
	export CELL_BUILD PATH="$CELL_BUILD/bin:$CELL_BUILD/tests/bin:$PATH"
	# The nodes of tests must not see the packages that this user has installed.
	export XDG_DATA_HOME="$CELL_BUILD/tests/data"
}

# limited SECONDS COMMAND...: its output goes to $this.output, its exit status to $status
limited() {
	seconds=$1
	shift
	status=0
	# What a shell starts in the background would not hear of Ctrl-C.
	env --default-signal=INT,QUIT timeout -k 5 "$seconds" "$@" >"$this.output" 2>&1 </dev/null 9>&- &
	echo $! >"$this.pid"
	wait $! || status=$?
	rm "$this.pid"
}

# watched: have every sanitizer report to $this.reports, which cell-sandbox lets cells write to
watched() {
	CELL_REPORTS=$this.reports
	mkdir -m 1777 "$CELL_REPORTS"
	ASAN_OPTIONS=${ASAN_OPTIONS:+$ASAN_OPTIONS:}log_path=$CELL_REPORTS/report
	TSAN_OPTIONS=${TSAN_OPTIONS:+$TSAN_OPTIONS:}log_path=$CELL_REPORTS/report
	UBSAN_OPTIONS=${UBSAN_OPTIONS:+$UBSAN_OPTIONS:}log_path=$CELL_REPORTS/report
	# gcc 12's search for leaks may crash on the thread-local data of a library from dlopen.
	ASAN_OPTIONS=$ASAN_OPTIONS:intercept_tls_get_addr=0
	# Beside ASan, gcc's UBSan reports to stderr. Only its summary reaches the file.
	UBSAN_OPTIONS=$UBSAN_OPTIONS:print_summary=1
	export CELL_REPORTS ASAN_OPTIONS TSAN_OPTIONS UBSAN_OPTIONS
}

# failures: the lines of $this.output that name a failure: TAP's, Check's, a sanitizer's.
# Without any, its last lines.
failures() {
	grep -aE ${NO_SKIPS:+-e '^ok .* # skip|^SKIPPED: '} -e '^not ok |^[^ ]+:[0-9]+:[FE]:|^SUMMARY: |: stopped after [0-9]+ seconds$' "$this.output" ||
		tail -n 3 "$this.output"
}

has_reports() {
	set -- "$this.reports"/*
	[ -e "$1" ]
}

# result NAME PASSED FAILED SKIPPED: one line for the eye, and the sums
result() {
	[ -z "${NO_SKIPS:-}" ] || set -- "$1" "$2" "$(($3 + $4))" 0
	# The search for leaks writes this line, and finds nothing, if its process is killed meanwhile.
	if has_reports && grep -rqav '^==[0-9]*==Unable to get registers from thread' "$this.reports"; then
		cat "$this.reports"/* >>"$this.output"
		set -- "$1" "$2" "$(($3 + 1))" "$4"
	fi
	if [ "$3" -gt 0 ]; then
		cat "$this.output"
		printf '  FAIL  %s (%d passed, %d failed, exit %d)\n' "$1" "$2" "$3" "$status" |
			tee "$this.failures"
		failures | awk 'NR <= 10 { print "        " substr($0, 1, 300) }
			END { if (NR > 10) print "        and " NR - 10 " more" }' >>"$this.failures"
	else
		[ -z "${VERBOSE:-}" ] || cat "$this.output"
		printf '  ok    %s (%d, %d s)\n' "$1" "$2" $(($(date +%s) - began))
		[ "$4" -eq 0 ] || sed -n 's/^ok [0-9]* \(.*\) # skip/  skip  \1:/p; s/^SKIPPED: /  skip  /p' "$this.output"
	fi >"$this.said"
	echo "$2 $3 $4" >"$this.new"
	mv "$this.new" "$this.sums"
}

# run_tap NAME COMMAND...: the command prints "ok" or "not ok" for each of its tests
run_tap() {
	name=$1
	shift
	limited $((limit * 4)) "$@"
	n_skip=$(grep -ci '^ok .*# skip' "$this.output" || true)
	n_ok=$(($(grep -c '^ok ' "$this.output" || true) - n_skip))
	n_bad=$(grep -c '^not ok ' "$this.output" || true)
	# A command that ends badly without a failed test did not run them all.
	if [ "$status" -ne 0 ] && [ "$n_bad" -eq 0 ]; then
		n_bad=1
	elif [ $((n_ok + n_bad + n_skip)) -eq 0 ]; then
		echo "$name: no test in it" >>"$this.output"
		n_bad=1
	fi
	result "$name" "$n_ok" "$n_bad" "$n_skip"
}

# run_bats FILE[@VARIANT] [OPTION...]: a story that fails shows what its last `run` printed
run_bats() {
	story=$1
	shift
	run_tap "$story" bats --tap --print-output-on-failure "$@" "${story%.bats*}.bats"
}

run_program() {
	# Without this, a lost connection would lead to the user's node, such as that of run-mesh.
	export CELL_RUNDIR="$this.run"
	limited "$limit" "$@"
	counts=$(sed -nE 's/^.*: Checks: ([0-9]+), Failures: ([0-9]+), Errors: ([0-9]+).*$/\1 \2 \3/p' "$this.output" |
		awk '{ c += $1; f += $2 + $3 } END { if (NR) print c - f, f }')
	n_ok=${counts% *} n_bad=${counts#* }
	if [ -z "$counts" ]; then
		n_ok=1 n_bad=0
		[ "$status" -eq 0 ] || { n_ok=0 n_bad=1; }
	elif [ "$status" -ne 0 ] && [ "$n_bad" -eq 0 ]; then
		n_bad=1
	elif [ "$n_ok" -eq 0 ] && [ "$n_bad" -eq 0 ]; then
		echo "$1: no test in it" >>"$this.output"
		n_bad=1
	fi
	[ "$status" -ne 124 ] || echo "$1: stopped after $limit seconds" >>"$this.output"
	n_skip=$(grep -ac '^SKIPPED: ' "$this.output" || true)
	result "$1" "$((n_ok > n_skip ? n_ok - n_skip : 0))" "$n_bad" "$n_skip"
}

# run N TEST: all of it, in a process of its own
run() {
	this=$work/$1 began=$(date +%s)
	trap 'echo >&9' EXIT
	watched
	case $2 in
	*.bats | *@* | *.sh) use_build "$O" ;;
	*/tests/*) use_build "${2%/tests/*}" ;;
	*) use_build "$O" ;;
	esac
	case ${2##*/} in
	*@*) export TEST_VARIANT="${2##*@}" ;;
	*) unset TEST_VARIANT ;;
	esac
	case $2 in
	*/engines/*.bats) run_bats "$2" --filter-tags '!not-celldb' ;;
	*.bats) run_bats "$2" ;;
	*.bats@etcd) run_bats "$2" --filter-tags etcd ;;
	*.bats@*)
		# A story without these tags has a variant only where a check names it.
		if grep -qE 'bats (file|test)_tags=.*(engines|languages)' "${2%@*}"; then
			run_bats "$2" --filter-tags languages --filter-tags "engines,!not-$TEST_VARIANT"
		else
			run_bats "$2"
		fi
		;;
	*/conformance@*) run_tap "$2" /usr/bin/python3 -B "${2%@*}" ;;
	*.sh) run_tap "$2" "$2" ;;
	*/tests/fuzz/*) run_program "$2" "tests/fuzz/corpus/${2##*/}" ;;
	*) run_program "$2" ;;
	esac
}

started=0 running=0 shown=0
passed=0 failed=0 skipped=0
busy_before=0 idle_before=0 has_room=false

# measure: sets $has_room if the CPUs were idle for a fifth of the time since the last call
measure() {
	read -r _ user nice system idle io _ </proc/stat
	busy=$((user + nice + system)) idle=$((idle + io))
	[ $(((idle - idle_before) * 4)) -le $((busy - busy_before)) ] || has_room=true
	busy_before=$busy idle_before=$idle
}

# keep N FAILURES: only this process does it, so an interrupted test has no result
keep() {
	[ -n "$results_key" ] || return 0
	verdict=passed
	[ "$2" -eq 0 ] || verdict=failed
	sh scripts/results.sh add "$results_key" "$verdict" "test $(cat "$work/$1.name")"
}

# await: until a test has ended or the clock ticks; shows what can be shown in order
await() {
	has_room=false
	read -r event <&9
	[ "$event" != tick ] || { measure; return; }
	running=$((running - 1))
	while [ -e "$work/$((shown + 1)).sums" ]; do
		shown=$((shown + 1))
		cat "$work/$shown.said"
		read -r n_ok n_bad n_skip <"$work/$shown.sums"
		keep "$shown" "$n_bad"
		passed=$((passed + n_ok)) failed=$((failed + n_bad)) skipped=$((skipped + n_skip))
	done
}

await_all() {
	while [ "$running" -gt 0 ]; do
		await
	done
}

# start TEST: start it when there is room
start() {
	while [ "$running" -ge "$jobs" ]; do
		await
		if $has_room && [ "$running" -lt "$jobs_max" ]; then break; fi
	done
	started=$((started + 1)) running=$((running + 1))
	echo "$1" >"$work/$started.name"
	run "$started" "$1" &
}

# runs_alone TEST: whether its source says so
runs_alone() {
	case $1 in
	*.bats) grep -qs 'runs alone: ' "$1" ;;
	*) grep -qs 'runs alone: ' "tests/${1##*/tests/}.c" ;;
	esac
}

# start_all TEST...: those that run alone first
start_all() {
	others=
	for t; do
		if runs_alone "$t"; then
			await_all
			start "$t"
			await_all
		else
			others="$others $t"
		fi
	done
	for t in $others; do
		start "$t"
	done
}

# await_build: fails, and counts a failure, if the build has failed
await_build() {
	[ -n "$build" ] || return 0
	status=0
	wait "$(cat "$work/build.pid")" || status=$?
	rm "$work/build.pid"
	cat "$work/build.output"
	[ "$status" -ne 0 ] || return 0
	failed=$((failed + 1))
	{
		echo "  FAIL  $build (exit $status): the tests that need it did not run"
		tail -n 10 "$work/build.output" | sed 's/^/        /'
	} >"$work/0.failures"
	return 1
}

all=" $* "
late=
case $all in
*' -- '*) late=${all#* -- } ;;
esac
# shellcheck disable=SC2086 # lists of words
{
	start_all ${all%% -- *}
	await_build || late=
	start_all $late
}
await_all

echo
[ -z "$message" ] || printf '%s\n\n' "$message"
if [ "$failed" -gt 0 ]; then
	echo "What failed:"
	for n in $(seq 0 "$started"); do
		[ ! -e "$work/$n.failures" ] || cat "$work/$n.failures"
	done
	echo
fi
if [ "$shown" -ne "$started" ]; then
	echo "$((started - shown)) tests did not say how they ended"
	failed=$((failed + started - shown))
fi
if [ $((passed + failed)) -eq 0 ]; then
	echo "no test was run"
	failed=1
fi
if [ "$skipped" -gt 0 ]; then
	echo "$passed passed, $failed failed, $skipped skipped"
else
	echo "$passed passed, $failed failed"
fi
[ "$failed" -eq 0 ]

# The program of the stories about jobs, and questions about it.
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# shop_build NAME [FLAG...]: build that version of shop.c for all tests of the file. It needs a
# node. $SHOP_EDIT is a script of sed, and $SHOP_SOURCE another program.
shop_build() {
	local flags main libs
	! has_sanitizer || return 0
	compile_setup
	project_enter "$BATS_FILE_TMPDIR/$1" shop
	sed "${SHOP_EDIT:-}" "$CELL_TOP/tests/integration/jobs/${SHOP_SOURCE:-shop.c}" >shop.c
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -L"$CELL_BUILD/lib" "${@:2}" -o shop shop.c $main $libs
	printf '[cell]\nexec = shop\n[uses]\ncelldb = app macro\npostgres = app macro\njobs = app\n' >shop.cell
}

# load_run [FLAG...]: build load.c, and start it
load_run() {
	local flags main libs
	compile_setup
	project_enter "$dir/load" load
	cp "$CELL_TOP/tests/integration/jobs/load.c" .
	# shellcheck disable=SC2086 # lists of words
	cellc --start $flags -L"$CELL_BUILD/lib" "$@" -o load load.c $main $libs
	printf '[cell]\nexec = load\n[uses]\ncelldb = app macro\njobs = app\n' >load.cell
	cell -q run .
}

# shop_run NAME: start that version, in place of the one that runs
shop_run() {
	cell -q retire shop 2>/dev/null || true
	mkdir -p "$dir/shop"
	cp --remove-destination "$BATS_FILE_TMPDIR/$1"/shop{,.cell} "$dir/shop"
	cell -q run "$dir/shop"
}

# start JOB ID MODE [DELAY]
start() {
	cell jobs run "shop/$1" --id "$2" "{\"id\": $2, \"mode\": \"$3\", \"delay\": \"${4:-}\"}" >/dev/null
}

# field JOB ID FILTER
field() { cell jobs show --json "shop/$1" "$2" | jq -r "$3"; }
# reaches JOB ID STATE
reaches() { until_so 60 prints "$3" field "$1" "$2" .state || { cell jobs show "shop/$1" "$2"; false; }; }
# waits ID WHAT
waits() { until_so 60 prints "$2" field fulfil "$1" .waits_for; }
# counted JOB FILTER
counted() { cell jobs list --json | jq -r ".jobs[] | select(.job | endswith(\"/$1\")) | $2"; }

diary() { cell db get --json shop/diary "$1" | jq -r .text; }
tally() { cell db get --json shop/tally "$1" | jq -r .n; }
switch() { cell -q db put shop/tally "what=$1" n=1 >/dev/null; }

is_healthy() { cell health jobs >/dev/null 2>&1; }
health_says() { [[ $(cell health jobs 2>&1) == *"$1"* ]]; }
# advice WORDS: run the command of `cell health` that begins with these words
advice() {
	local command
	command=$(cell health jobs 2>&1 | grep -o "\`$1[^\`]*\`" | head -1 | tr -d '`')
	[ -n "$command" ] || return 1
	$command
}

wakeups() {
	local pid
	for pid in "${pids[@]}"; do cat "/proc/$pid"/task/*/status; done | awk '/^voluntary_ctxt/ { n += $2 } END { print n }'
}

# The processes of ${pids[@]} do not wake for $QUIET seconds.
stays_asleep() {
	local before
	before=$(wakeups)
	sleep "${QUIET:-2}"
	[ "$(wakeups)" = "$before" ]
}

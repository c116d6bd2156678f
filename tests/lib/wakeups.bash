# Counts how often processes that pass calls on go to sleep.

# sleeps PID: how often its first thread has slept so far
sleeps() { awk '/^voluntary_ctxt/ { print $2 }' "/proc/$1/status"; }

is_asleep() { grep -q '^State:.S' "/proc/$1/status"; }

# sleeps_per_100_calls PID CELL: while CELL gets 500 pings a second, one at a time
sleeps_per_100_calls() {
	local before calls
	cell pinger --from-here --rate 100 --duration 20ms "$2" >&2 || return
	before=$(sleeps "$1")
	calls=$(cell pinger --from-here -c 1 --rate 500 --duration 600ms --json "$2" | jq -e .ok) || return
	echo "$(($(sleeps "$1") - before)) sleeps in $calls calls" >&2
	echo $((($(sleeps "$1") - before) * 100 / calls))
}

# rests PID: it does not wake during 3 s, so no timer of a second runs
rests() {
	local before
	before=$(sleeps "$1")
	! until_so 3 has_woken "$1" "$before"
}
has_woken() { [ "$(sleeps "$1")" != "$2" ]; }

# Waiting in bats files:
#
#	load "$CELL_TOP/tests/lib/until"

load "$CELL_TOP/tests/lib/story"

# until_pause MICROSECONDS: sleep for less than a second. Under tests/run.sh it starts no process.
until_pause() {
	local pipe=${TEST_SHARED:-}/silence seconds
	printf -v seconds 0.%06d "$1"
	if [[ -p $pipe ]]; then
		read -rt "$seconds" _ <>"$pipe" || true
	else
		sleep "$seconds"
	fi
}

# until_so SECONDS COMMAND...: wait until it succeeds; fails if that takes longer.
# Each try costs CPU time, so the pauses grow from 20 ms to 150 ms.
until_so() {
	local now_us until pause_us=10000 left_us
	now_read
	until=$((now_us + $1 * 1000000))
	shift
	until "$@"; do
		now_read
		((left_us = until - now_us, pause_us += pause_us < 150000 ? 10000 : 0, left_us > 0)) ||
			return 1
		until_pause $((pause_us < left_us ? pause_us : left_us))
	done
}

# now_read: set $now_us. It follows the fast clock of clock.bash, so that loosens no limit.
now_read() {
	now_us=${EPOCHREALTIME/./}
	[ -z "${clock_pid:-}" ] || now_us=$(CELL_RUNDIR='' date +%s%6N)
}

# prints TEXT COMMAND...: whether that is all of its output; for until_so
prints() { [ "$("${@:2}")" = "$1" ]; }

# has_lines FILE N: at least so many
has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

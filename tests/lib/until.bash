# Waiting in bats files:
#
#	load "$CELL_TOP/tests/lib/until"

load "$CELL_TOP/tests/lib/story"

# until_pause MICROSECONDS: sleep for less than a second. Under tests/run.sh it starts no process.
until_pause() {
	local pipe=${TEST_SHARED:-}/silence seconds
	printf -v seconds 0.%06d "$1"
	# Only a new process follows the fast clock.
	if [[ -p $pipe && -z ${TEST_CLOCK:-} ]]; then
		read -rt "$seconds" _ <>"$pipe" || true
	else
		sleep "$seconds"
	fi
}

# until_so SECONDS COMMAND...: wait until it succeeds; fails if that takes longer.
# Each try costs CPU time, so the pauses grow from 20 ms to 150 ms.
until_so() {
	local until=$((${EPOCHREALTIME/./} + $1 * 1000000)) pause_us=10000 left_us
	shift
	until "$@"; do
		((left_us = until - ${EPOCHREALTIME/./}, pause_us += pause_us < 150000 ? 10000 : 0, left_us > 0)) ||
			return 1
		until_pause $((pause_us < left_us ? pause_us : left_us))
	done
}

# prints TEXT COMMAND...: whether that is all of its output; for until_so
prints() { [ "$("${@:2}")" = "$1" ]; }

# has_lines FILE N: at least so many
has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

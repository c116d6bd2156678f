# Makes stories faster. story.bash loads it.
#
# bats records a stack trace before every shell command, in case that command fails. That costs
# 0.7 ms a command, a third of a story's CPU time. This file records the trace only after a failure
# or a time-out. It has no effect on whether a story passes. `bats --trace` turns it off.

if [ "${BATS_TRACE_LEVEL:-0}" -eq 0 ] && declare -F bats_capture_stack_trace >/dev/null; then
	bats_debug_trap() { trap - DEBUG; }

	bats_error_trap() {
		bats_check_status_from_trap
		bats_capture_stack_trace
		BATS_DEBUG_LAST_STACK_TRACE_IS_VALID=1
	}

	bats_timeout_trap() {
		echo "timed out in: $BASH_COMMAND"
		bats_capture_stack_trace
		# In a signal's trap, bash does not know the innermost line.
		BATS_DEBUG_LAST_STACK_TRACE=("${BATS_DEBUG_LAST_STACK_TRACE[@]:1}")
		BATS_DEBUG_LAST_STACK_TRACE_IS_VALID=1 BATS_TIMED_OUT=1
		exit 1
	}
fi

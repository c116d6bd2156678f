# A receiver of alerts for stories: webhook.py. Its files are in $hooks.

load "$CELL_TOP/tests/lib/until"

# webhook_start: sets $hook_url. Alerts go to $hook_url/ops.
webhook_start() {
	hooks=$(mktemp -d "$BATS_TEST_TMPDIR/hooks.XXXXXX")
	touch "$hooks/ops"
	env -u LD_PRELOAD -C "$hooks" python3 "$CELL_TOP/tests/integration/alert/webhook.py" 2>"$hooks/log" 3>&- &
	hook_pid=$!
	until_so 60 test -s "$hooks/port" || { cat "$hooks/log"; return 1; }
	# shellcheck disable=SC2034 # for the story
	hook_url=http://127.0.0.1:$(<"$hooks/port")
}

webhook_stop() {
	[ -n "${hook_pid:-}" ] || return 0
	[ -n "${BATS_TEST_COMPLETED:-}" ] || jq -c '[.status, .sender, (.faults[] | .name, .reason)]' "$hooks/ops"
	kill "$hook_pid"
	wait "$hook_pid" || true
	hook_pid=
}

# told FAULT: what the receiver has got about it, such as "firing resolved"
told() { jq -r --arg name "$1" 'select(any(.faults[]; .name == $name)).status' "$hooks/ops" | xargs; }

# alerts_rest: no fault is about to fire or to end, and nothing waits for a receiver
alerts_rest() {
	cell alert --json | jq -e 'all(.faults[]; .state == "firing") and all(.receivers[]; .waiting == 0)' >/dev/null
}

# rounds_pass N: the sender checks so many more times
rounds_pass() {
	local from
	from=$(cell alert --json | jq -e .round)
	until_so 180 round_is_past $((from + $1))
}
round_is_past() { (($(cell alert --json | jq .round) > $1)) || { sleep 0.5 && false; }; }

# alerts_settle: all that is wrong now has been told, and all that has ended
alerts_settle() { rounds_pass 1 && until_so 180 eval 'alerts_rest || { sleep 0.5 && false; }'; }

# For steps.bash: each lasting fault gives one alert and one all-clear, and a good deploy gives none.
# Only a story that sets $alerts_after has alerts.
# shellcheck disable=SC2154 # the helpers share variables

load "$CELL_TOP/tests/integration/alert/webhook"

# The shop's owners cause these themselves: they make no regular backups, scale to one instance,
# and run an application on SQLite.
alerts_chosen='^(check|unknown)/backup@|^check/(instances|copies)$'

# Each of these steps is a lasting fault. So is the first step sqlite, which includes a kill.
alerts_lasting='kill replace fill deaf mute freeze crashloop clock power snapshot'
# The kinds of step whose alerts were awaited and right.
alerts_seen=

alerts_open() {
	[ -n "${alerts_after:-}" ] || return 0
	webhook_start
	cell alert after "$alerts_after"
	cell alert add "$hook_url/ops"
	alerts_calm
}

# The new servers know nothing of the old alerts.
alerts_resume() {
	[ -n "${alerts_after:-}" ] || return 0
	cell nucleus resume alert
	: >"$hooks/ops"
	alerts_mark
}

alerts_mark() {
	[ -n "${alerts_after:-}" ] || return 0
	alerts_before=$(wc -l <"$hooks/ops")
	awaited=
}

is_among() { [[ " $2 " == *" $1 "* ]]; }

# alerts_begin STEP: waiting for rounds takes long. So the story waits in the first step of each
# kind, in each deploy, and in every ALERTS_EVERY-th step. The other faults may be too short for an alert.
alerts_begin() {
	[ -n "${alerts_after:-}" ] || return 0
	local has_waited=${alerts_waits-yes}
	alerts_waits=
	if ! is_among "$1" "$alerts_seen" || is_among "$1" 'deploy rollback' || ((n_steps % ${ALERTS_EVERY:-10} == 0)); then
		alerts_waits=yes
		[ -n "$has_waited" ] || alerts_calm
	fi
	alerts_mark
}

# alerts_of_step FILTER: jq's result for the list of them
alerts_of_step() {
	tail -n "+$((alerts_before + 1))" "$hooks/ops" |
		jq -rs --arg fault "$awaited" --arg chosen "$alerts_chosen" "$1"
}
awaited_statuses() { alerts_of_step 'map(select(any(.faults[]; .name == $fault)).status) | join(" ")'; }

# alert_await FAULT: the fault of this step lasts until its alert has come
alert_await() {
	[ -n "${alerts_waits:-}" ] || return 0
	awaited=$1
	settles 300 prints firing awaited_statuses
}

# No fault is told twice in a row, and none ends without its alert. A sender that is killed just
# after a delivery causes a second one, with the same id.
alerts_alternate() {
	awk '!seen[$2]++' "$hooks/ops" | jq -es '[.[] | {status, name: .faults[].name}] | group_by(.name) |
		all(map(.status) | join(" ") | test("^firing( resolved firing)*( resolved)?$"))' >/dev/null
}

# A crash loop ends long after its last crash.
alerts_are_over() {
	cell alert --json | jq -e --arg chosen "$alerts_chosen" 'all(.faults[]; .name | test($chosen))' >/dev/null ||
		{ sleep 0.5 && false; }
}

# alerts_calm: each alert so far gets its all-clear
alerts_calm() {
	orders_slow
	alerts_settle
	until_so 300 alerts_are_over || { cell alert && false; }
	until_so 60 alerts_rest
	orders_rush
	alerts_alternate
}

# alerts_check STEP: after it, when all is well again
alerts_check() {
	[ -n "${alerts_after:-}" ] || return 0
	[ -z "$alerts_waits" ] || alerts_calm
	alerts_of_step '.[] | "  \(.status): \([.faults[].name] | join(" "))"'
	alerts_alternate
	[ -n "$alerts_waits" ] || return 0
	if is_among "$1" "$alerts_lasting" || [ -n "$awaited" ]; then
		[ "$(awaited_statuses)" = 'firing resolved' ]
	elif is_among "$1" 'deploy rollback'; then
		# It may bring back the instances, and so end a fault.
		[ "$(alerts_of_step 'any(.status == "firing")')" = false ]
	fi
	is_among "$1" "$alerts_seen" || alerts_seen+=" $1"
}

# alerts_end KIND...: after the last step
alerts_end() {
	[ -n "${alerts_after:-}" ] || return 0
	local kind
	alerts_calm
	for kind; do
		is_among "$kind" "$alerts_seen"
	done
	echo "alerts were checked for:$alerts_seen"
}

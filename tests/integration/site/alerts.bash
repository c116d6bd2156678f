# For steps.bash: each lasting fault gives one alert and one all-clear, and a good deploy gives none.
# Only a story that sets $alerts_after has alerts.
# shellcheck disable=SC2154 # the helpers share variables

load "$CELL_TOP/tests/integration/alert/webhook"

# The shop's owners cause these themselves: they make no regular backups, scale to one instance,
# and run an application on SQLite.
alerts_chosen='^(check|unknown)/backup@|^check/(instances|copies)$'

alerts_open() {
	[ -n "${alerts_after:-}" ] || return 0
	webhook_start
	cell alert after "$alerts_after"
	cell alert add "$hook_url/ops"
	alerts_settle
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

# alerts_of_step FILTER: jq's result for the list of them
alerts_of_step() {
	tail -n "+$((alerts_before + 1))" "$hooks/ops" |
		jq -rs --arg fault "$awaited" --arg chosen "$alerts_chosen" "$1"
}
awaited_statuses() { alerts_of_step 'map(select(any(.faults[]; .name == $fault)).status) | join(" ")'; }

# alert_await FAULT: the fault of this step lasts until its alert has come
alert_await() {
	[ -n "${alerts_after:-}" ] || return 0
	awaited=$1
	settles 300 prints firing awaited_statuses
}

# No fault is told twice in a row, and none ends without its alert. A sender that is killed just
# after a delivery causes a second one, with the same id.
alerts_alternate() {
	awk '!seen[$2]++' "$hooks/ops" | jq -es '[.[] | {status, name: .faults[].name}] | group_by(.name) |
		all(map(.status) | join(" ") | test("^firing( resolved firing)*( resolved)?$"))' >/dev/null
}

# alerts_check STEP: after it, when all is well again
alerts_check() {
	[ -n "${alerts_after:-}" ] || return 0
	orders_slow
	alerts_settle
	orders_rush
	alerts_of_step '.[] | "  \(.status): \([.faults[].name] | join(" "))"'
	alerts_alternate
	cell alert --json | jq -e --arg chosen "$alerts_chosen" 'all(.faults[]; .name | test($chosen))' >/dev/null
	if [ -n "$awaited" ]; then
		[ "$(awaited_statuses)" = 'firing resolved' ]
	elif [[ $1 == deploy || $1 == rollback ]]; then
		# It may bring back the instances, and so end a fault.
		[ "$(alerts_of_step 'any(.status == "firing")')" = false ]
	fi
}

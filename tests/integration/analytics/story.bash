# The stories of analytics share these.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"

# club_build FOLDER: ./club, in a project that becomes the current folder
club_build() {
	compile_setup
	project_enter "$1" club
	cp "$CELL_TOP/tests/integration/analytics/club.c" .
	cellc --start $flags -o club club.c $main $libs
}

club_start() {
	club_build "$dir/project"
	cell_from club club 'celldb = app macro' 'analytics = app' 'security = app'
}

# events_put NAME FIRST END [SECONDS-AGO]: as another language does, with these ids
events_put() {
	jq -n --arg name "$1" --arg time "$(($(date +%s) - ${4:-0}))000000" \
		"{events: [range($2; $3) | {name: \$name, time_us: \$time, id: (\"000000000000000\(.)\"[-16:] | @base64)}]}" |
		cell call -t 60s analytics track - >/dev/null
}

count_of() { cell analytics list "$@" --json | jq '[.counts[].count] | add // 0'; }
health_says() { [[ $(cell health --json 2>&1) == *"$1"* ]]; }

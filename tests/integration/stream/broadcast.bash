# Stories of chat.c share these. A page is a stream of one instance, which goes to a file.
# shellcheck disable=SC2154 # node.bash sets $dir

load "$CELL_TOP/tests/integration/stream/stream"

pages=()

# page_open NAME: start one more instance, and listen there. Sets $instance and $pid.
page_open() {
	cell run --new --json "$dir/chat/chat.cell" >"$dir/instance"
	# shellcheck disable=SC2034 # for the story
	instance=$(jq -r .instance "$dir/instance") pid=$(jq -r .pid "$dir/instance")
	cell call -i "$instance" chat watch >"$dir/$1" 2>"$dir/$1.end" 3>&- &
	pages+=($!)
	page_has "$1" hi
}
# page_resume NAME [ID]: listen at any instance
page_resume() {
	cell call chat resume "{\"after\": \"${2:-}\"}" >"$dir/$1" 2>"$dir/$1.end" 3>&- &
	pages+=($!)
	until_so 60 test -s "$dir/$1" || { cat "$dir/$1.end"; false; }
}
page_id() { jq -r .id "$dir/$1" | tail -1; }
pages_close() { kill "${pages[@]}" 2>/dev/null || true; }
page() { jq -r '.text // empty' "$dir/$1" | xargs; }
page_has() { until_so 60 prints "$2" page "$1" || { page "$1"; cat "$dir/$1.end"; cell health; cell stream lag; false; }; }
say() { printf '{"room": "tea", "text": "%s"}\n' "$@" | cell -q stream publish lines; }

# The same on each kind of log.
broadcast_story() {
	build chat
	cell call stream declare '{"name": "lines"}'
	say early
	page_open one
	cell call chat say '{"room": "tea", "text": "a"}'
	page_has one 'hi a'
	page_open two
	say b
	page_has two 'hi b'

	# A frozen instance holds back no other, and catches up after a restart of stream.
	kill -STOP "$pid"
	say c d
	page_has one 'hi a b c d'
	[ "$(lag .lag)" = 2 ]
	node_kill stream
	until_so 60 say e
	kill -CONT "$pid"
	until_so 60 eval '[[ $(page two) == "hi b "*"c d e" && $(page one) == *" e" ]]'

	# The stream ends with its instance. Then nothing waits for that, or starts another.
	page_resume before
	cell -q retire chat
	until_so 60 grep -q 'this instance is ending' "$dir/two.end"
	say f
	until_so 60 prints 'standby 0' lag '"\(.state) \(.lag)"'
	[ -z "$(node_pids chat)" ]
	is_healthy

	# A page resumes at an instance that began later.
	until_so 60 grep -q 'this instance is ending' "$dir/before.end"
	page_resume after "$(page_id before)"
	say g
	page_has after 'f g'
}

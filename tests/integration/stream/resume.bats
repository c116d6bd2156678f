#!/usr/bin/env bats
# Listeners of a broadcast that go on from an id: cell-broadcast(7).

load broadcast
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

setup() { compile_setup; }
teardown() {
	pages_close
	if [ ${#cores[@]} -gt 0 ]; then mesh_stop; else node_stop; fi
}

# chat.c, with a route for pages.
build_for_pages() {
	cell -q run stream
	cell -q run http
	build chat
	sed -i /celldb/d chat.cell
	sed -E 's/const char \*(id|after);/[[http::event_id]] &/
		s|static int resume|[[http::get("/lines", public = true)]] &|' "$sources/chat.c" >chat.c
	compile chat
}

start() {
	node_start
	build_for_pages
	cell -q run .
	page_resume first
}

# refuses ID TEXT
refuses() { timeout 5 cell call chat resume "{\"after\": \"$1\"}" 2>&1 | grep "$2"; }

# browse URL: as an EventSource does
browse() {
	while :; do
		curl -sN -H "Last-Event-ID: $(sed -n 's/^id: //p' events | tail -1)" "$1" >>events || true
		sleep 0.3
	done
}
browsed() { sed -n 's/^data: //p' events | jq -r '.text // empty' | xargs; }

# Say numbers until the file `enough` exists. With its id, a repeated message is stored once.
count() {
	local i=0 value
	until [ -e enough ]; do
		i=$((i + 1))
		value=$(printf '{"text": "%d"}' "$i" | base64)
		until_so 60 cell call stream publish \
			"{\"messages\": [{\"topic\": \"lines\", \"isJson\": true, \"id\": \"$i\", \"value\": \"$value\"}]}"
		echo "$i" >>said
		sleep 0.05
	done
}

# has_connected N: so many times. Each connection begins with an event that has no text.
has_connected() { [ "$(grep ^data: events | grep -vc '"text":"[0-9]')" -ge "$1" ]; }

# The page gets a line that is not said yet.
page_advances() { until_so 90 grep -q "\"text\":\"$(($(wc -l <said) + 2))\"" events; }

@test "a page gets each line once through a rollout, an undo and a lost node" {
	servers_start 3
	build_for_pages
	cell -q deploy . --instances 3
	sed -i 's/mind your words/be kind/' chat.c
	compile chat
	touch events said
	browse "$(mesh_on 3 cell http address)/lines" 3>&- &
	pages+=($!)
	until_so 60 has_connected 1
	count >/dev/null 3>&- &
	pages+=($!)
	page_advances
	cell -q deploy . --wait 100ms --steps 100
	until_so 60 has_connected 2
	page_advances
	cell -q rollout undo chat --wait 100ms --steps 100
	until_so 60 has_connected 3
	page_advances

	kill "${pages[0]}"
	mesh_kill 3
	browse "$(mesh_on 2 cell http address)/lines" 3>&- &
	pages+=($!)
	page_advances
	touch enough
	wait "${pages[1]}"
	until_so 60 prints "$(xargs <said)" browsed || { browsed; false; }
}

@test "a long backlog, a failed subscriber and a crash of stream leave no gap and no repeat" {
	start
	id=$(page_id first)
	say {1..600} rude
	page_resume late "$id"
	page_has first "$(echo {1..600} rude)"
	page_has late "$(page first)"
	say a
	page_has late "$(echo {1..600} rude a)"
	node_kill stream
	until_so 60 say b
	page_has late "$(echo {1..600} rude a b)"
}

@test "an id that cannot be resumed from is refused" {
	start
	old=$(page_id first)
	say a
	page_has first a
	IFS=- read -r log time offset < <(page_id first)
	refuses 80 'no id of a message'
	for id in "0-$time-$offset" "$log-1-$offset" "$log-$time-ff" "$log-$time-$offset-0"; do
		refuses "$id" 'from before a move or a restore'
	done
	sed -i 's/key = room/&, retention = "1s"/' chat.c
	compile chat
	until_so 30 refuses "$old" 'too old' || { cell stream topics; false; }
	[ "$(curl -s -o /dev/null -w '%{http_code}' -H "Last-Event-ID: $old" "$(cell http address)/lines")" = 400 ]

	# Nothing is missing after the last id, though its own message has gone.
	page_resume second "$(page_id first)"
	say b
	page_has second b
}

@test "the build warns of a serial as an event's id" {
	start
	cell -q run celldb
	echo 'celldb = app macro' >>chat.cell
	echo 'struct [[cell::message, db::table]] row { [[db::key, db::serial, http::event_id]] int64_t id; };' >>chat.c
	run compile chat
	[[ $output == *"http::event_id: 'id' is a db::serial"* ]]
}

# The cell http on a node: systemd's sockets, and new settings without a gap.

load "$CELL_TOP/tests/lib/http"

teardown() { node_stop; }

instance() { cell ps --json http | jq -r '.instances[0].instance'; }

@test "systemd's sockets reach the cell of their name, also after an upgrade" {
	NODE_IN="python3 $BATS_TEST_DIRNAME/http_server/activate.py https:http:greeter:http.tls" node_start
	urls=$(cell http address --json | jq -r '.urls | join(" ")')
	[[ $urls =~ ^(http://[0-9.:]+)\ https://[0-9.:]+$ ]]
	url=${BASH_REMATCH[1]}
	[ "$(http_code /)" = 404 ]

	cell -q upgrade
	cell -q retire http
	http_code / >"$dir/code" 3>&- &
	[ "$(cell http address --json | jq -r '.urls | join(" ")')" = "$urls" ]
	wait $!
	[ "$(<"$dir/code")" = 404 ]
}

@test "a second instance takes over with new settings, but not with bad ones" {
	node_start
	url=$(cell http address)
	old=$(instance)
	printf '[http]\nmax-body = much\n' >"$CELL_STATEDIR/http/http.conf"
	run ! cell run --new http
	[[ $output == *'http.conf:2:12: max-body must be a size from 1K to 16M'* ]]
	printf '[http]\norigins = *\n' >"$CELL_STATEDIR/http/http.conf"
	cell -q run --new http
	cell -q retire http -i "$old"
	http_get / -i | grep -q '^access-control-allow-origin: \*'
}

# The cell http on a node: systemd's sockets, and new settings without a gap.

load "$CELL_TOP/tests/lib/http"

teardown() { node_stop; }

instance() { cell ps --json http | jq -r '.instances[0].instance'; }

@test "systemd's sockets reach the cell of their name, also after an upgrade" {
	NODE_IN="python3 $BATS_TEST_DIRNAME/server/activate.py https:http:greeter:http.tls" node_start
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
	[ "$(cell ps --json http | jq -c '[.instances[].instance]')" = "[$old]" ]
	printf '[http]\norigins = *\n' >"$CELL_STATEDIR/http/http.conf"
	cell -q run --new http
	cell -q retire http -i "$old"
	http_get / -i | grep -q '^access-control-allow-origin: \*'
}

@test "cell restart applies settings, and keeps the old instance after a mistake" {
	node_start
	url=$(cell http address)
	old=$(instance)
	printf '[http]\nclient-timeout = 30\n' >"$CELL_STATEDIR/http/http.conf"
	run ! cell restart http
	[[ $output == *'client-timeout must be a time from 1s to 1d'* ]]
	printf '[http]\nlisten = 127.0.0.1:0 https://127.0.0.1:0\n' >"$CELL_STATEDIR/http/http.conf"
	run ! cell restart http
	[[ $output == *'the new instance is unhealthy: https needs '* ]]
	[ "$(instance)" = "$old" ]
	printf '[http]\norigins = *\n' >"$CELL_STATEDIR/http/http.conf"
	cell restart http
	[ "$(instance)" -gt "$old" ]
	http_get / -i | grep -q '^access-control-allow-origin: \*'
}

@test "health names a certificate that is missing, damaged or expired" {
	node_start
	mkdir -p "$CELL_STATEDIR/http/tls/a"
	cd "$CELL_STATEDIR/http"
	printf '[http]\nlisten = https://127.0.0.1:0\n' >http.conf
	run -8 cell run http
	[[ $output == *'is unhealthy: https needs '* ]]
	cd tls/a
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=a \
		-keyout privkey.pem -out fullchain.pem 2>/dev/null
	chmod 644 ./*.pem
	cell health -t 30s http
	cp fullchain.pem good
	echo damaged >fullchain.pem
	run -8 cell health -t 30s http
	[[ $output == *'cannot use the certificate and key in '*/tls/a* ]]
	openssl x509 -in good -signkey privkey.pem -days 0 -out fullchain.pem
	has_expired() { cell health http | grep -q "tls/a' has expired"; }
	until_so 30 has_expired
}

#!/usr/bin/env bats
# The cell http as it is deployed: behind nginx with the manual's lines, and under load.

load "$CELL_TOP/tests/lib/http"

rest=$CELL_TOP/tests/integration/http/rest

setup() {
	node_start
	MANIFEST='[uses]\ncelldb = all' http_app site "$rest/site.c"
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ -z "${nginx:-}" ] || { kill "$nginx" && wait "$nginx"; }
	node_stop
}

# $url is nginx's afterwards. It takes http's port on another address of the loopback interface.
nginx_start() {
	local front=127.0.0.2:${url##*:}
	cat >nginx.conf <<-CONF
		daemon off;
		master_process off;
		pid nginx.pid;
		events {}
		http {
			$(printf '%s_temp_path temp; ' client_body proxy fastcgi uwsgi scgi)
			access_log off;
			server {
				listen $front;
				$(sed -n '/^location/,/^}/p' "$CELL_TOP/man/cell-http.8" | sed "s|http://127.0.0.1:8080|$url|")
			}
		}
	CONF
	nginx -e stderr -p "$PWD" -c nginx.conf 3>&- &
	nginx=$!
	url=http://$front
	until_so 30 prints 200 http_code /things/7
}

@test "JSON, uploads, events and WebSockets pass through nginx" {
	nginx_start
	[ "$(http_get /things/7 --json '{"fullName":"n"}')" = '{"id":7,"fullName":"n"}' ]
	[ "$(http_get /things/404 | jq -r .detail)" = 'no thing 404' ]
	truncate -s 64M large
	[ "$(http_get /blob -T large)" = '{"text":"67108864"}' ]
	http_get '/blob?n=1024' | cmp - large

	curl -sN --noproxy '*' "$url/events?n=1&isEndless=1" >events 3>&- &
	follower=$!
	until_so 10 grep -q '^data:' events
	kill "$follower"
	run -0 /usr/bin/python3 "$rest/talk.py" "$url" /talk/5 '{"fullName":"x"}' '{"weight":1}'
	[ "$output" = $'{"id":5}\n{"fullName":"x"}\nclose 1000' ]
}

@test "while the handler's cell is killed under load, each request gets its answer or 503" {
	cat >count.lua <<-'LUA'
		wrk.method = "POST"
		threads, statuses = {}, {}
		function setup(thread) table.insert(threads, thread) end
		function response(status) statuses[status] = (statuses[status] or 0) + 1 end
		function done(summary)
			for status, n in pairs(threads[1]:get("statuses")) do print("status", status, n) end
			local e = summary.errors
			print("broken", e.connect + e.read + e.write + e.timeout)
		end
	LUA
	wrk -t 1 -c 64 -d 8s --timeout 5s -s count.lua "$url/things/7" >load 3>&- &
	wrk=$!
	is_loaded() { [ "$(cell call site load | jq '.calls[0] // 0 | tonumber')" -ge 1000 ]; }
	for _ in 1 2 3; do
		until_so 30 is_loaded
		node_kill site
	done
	until_so 30 is_loaded
	wait "$wrk"
	cat load
	# A request that the cell had not read yet goes to its next instance, so 503 is rare.
	[ "$(awk '$1 == "status" && $2 != 503 { print $2 }' load)" = 201 ]
	grep -qP '^broken\t0$' load
	[ "$(http_code /things/7)" = 200 ]
	# wrk does not count a request that still waits at its end.
	waiting() { cell call http load | jq '.inFlight // 0 | tonumber'; }
	until_so 10 prints 0 waiting
}

# The stories of influx share the suite, and a real InfluxDB on loopback.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load "$CELL_TOP/tests/integration/resilience/cells"
load "$CELL_TOP/tests/lib/brokers"

# suite_build: ./suite, in a project that becomes the current folder
suite_build() {
	compile_setup
	project_enter "$dir/suite" suite
	cp "$CELL_TOP/tests/integration/"{influx/suite.c,resilience/expect.h} .
	cellc --start $flags -o suite suite.c $libs
}

suite_run() {
	suite_build
	./suite atomic overflow texts values refusals ranges same_time versions
	cell health
	[ "$(cell influx read all.kinds 'name=a,b=c' --json | jq -r '.points[].text')" = 'a,b=c' ]
	[ "$(cell influx read load host=given --every 1h --from 2d --json | jq -c '.windows[0] | [.count, .max]')" = '[3,7]' ]

	point_put ahead 1
	AHEAD_S=600 point_put ahead 2
	[ "$(values_of ahead --from 1h)" = 1 ]
	[ "$(values_of ahead)" = '2 1' ]

	./suite too_old
	health_says 'dead letter'
	cell stream dead cell-influx influx 2>&1 | grep -o '1 of 50 points were refused.*retention'
	[ "$(cell influx --json | jq .refused_batches)" = 1 ]
	cell stream redrive --discard cell-influx influx
	cell health
}

health_says() { [[ $(cell health --json 2>&1) == *"$1"* ]]; }

# point_put MEASUREMENT VALUE [RETENTION-SECONDS]: as another language does
point_put() {
	jq -n --arg name "$1" --arg now "$(date -d "${AHEAD_S:-0} seconds" +%s%N)" \
		"{measurement: \$name, retention_s: ${3:-0}, points: [{time_ns: \$now, fields: [{name: \"value\", number: $2}]}]}" |
		cell call influx write - >/dev/null
}
values_of() { cell influx read "$@" --json | jq '.points[].value' | xargs; }

# influxd_start: sets $influx_url; server_stop kills it. INFLUXD names another build.
influxd_start() {
	server_home=$(mktemp -d "$BATS_TEST_TMPDIR/influxd.XXXXXX")
	server_address=127.0.0.1:$(free_port)
	influx_url=http://$server_address
	# Debian's build has its own name for the first setting.
	cat >"$server_home/conf" <<-CONF
		reporting-disabled = true
		reporting-enabled = false
		bind-address = "127.0.0.1:0"
		[meta]
		dir = "$server_home/meta"
		[data]
		dir = "$server_home/data"
		wal-dir = "$server_home/wal"
		[monitor]
		store-enabled = false
		[http]
		bind-address = "$server_address"
		auth-enabled = true
	CONF
	influxd_run
	influxd_ask "CREATE USER ada WITH PASSWORD 'sesame' WITH ALL PRIVILEGES"
	influxd_ask 'CREATE DATABASE "my shop" WITH DURATION 30d'
}

influxd_run() {
	"${INFLUXD:-influxd}" run -config "$server_home/conf" >>"$server_home/log" 2>&1 3>&- &
	echo $! >"$server_home/pid"
	disown
	server_await
}

# influxd_post PATH CURL-OPTION...
influxd_post() { curl -fsS --noproxy '*' -u ada:sesame "$influx_url/$1?db=my+shop" "${@:2}"; }
influxd_ask() { influxd_post query --data-urlencode "q=$1" "${@:2}"; }

# influxd_use [DATABASE]: the mesh sends its points there
influxd_use() {
	cell -q secret set influx-key --cell influx <<<"${PASSWORD:-sesame}"
	cell influx server "$influx_url/" --database "${1:-my shop}" --user ada --password-secret influx-key
}

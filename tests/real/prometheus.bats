#!/usr/bin/env bats
# Debian's Prometheus watches a mesh, with the lines that `cell telemetry` prints.

load "$CELL_TOP/tests/lib/replicas"

share=$CELL_TOP/cells/telemetry/share

teardown() {
	[ -z "${prometheus:-}" ] || { kill "$prometheus" && wait "$prometheus"; }
	mesh_stop
	node_stop
	[ -z "${disk:-}" ] || umount "$disk"
}

# The shipped rules, but with seconds in place of minutes.
prometheus_start() {
	sed -E 's/for: [0-9]+m/for: 1s/; s/\[5m\]/[40s]/g' "$share/alerts.yml" >alerts.yml
	echo 'global: {scrape_interval: 1s, evaluation_interval: 1s}' >prometheus.yml
	mesh_on 1 cell telemetry 2>&1 | sed -n '/^rule_files/,$p' >printed.yml
	promtool check config printed.yml
	sed 's|^rule_files.*|rule_files: [alerts.yml]|; s|{url:|{refresh_interval: 2s, url:|' printed.yml >>prometheus.yml
	prometheus --config.file prometheus.yml --storage.tsdb.path data \
		--web.listen-address "${ip[1]}:19090" >prometheus.log 2>&1 3>&- &
	prometheus=$!
}
query() {
	curl -fs --noproxy '*' "http://${ip[1]}:19090/api/v1/query" --data-urlencode "query=$1" |
		jq -c '.data.result[] | select(.value[1] != "NaN")'
}
has() { [ -n "$(query "$1")" ]; }
fires() { has "ALERTS{alertname=\"$1\", alertstate=\"firing\"}"; }
is_calm() { has 'absent(ALERTS)'; }
work() {
	mesh_on 1 cell call "greeter@${name[2]}" Greet '{"name": "a"}' >/dev/null
	mesh_on 1 cell call "greeter@${name[2]}" Greet >/dev/null 2>&1 || true
	curl -s --noproxy '*' -o /dev/null "$url/accounts/1"
}
has_with_work() { work && has "$1"; }

@test "it finds three nodes, answers Grafana's queries, and its alerts fire and end" {
	local i expression
	[ "$(id -u)" -eq 0 ] || skip "only root may mount a small disk"
	replicas_start 3 3 "metrics = auto"
	mkdir small
	mount -t tmpfs -o size=64M tmpfs small
	disk=$PWD/small
	cat >site.c <<-'C'
		#include <cell/cell.h>
		struct [[db::table(replicate = "raft")]] account { [[db::key]] uint64_t id; int64_t balance; };
		struct [[cell::message]] which { uint64_t id; };
		struct [[cell::service("site")]] site { int served; };
		[[cell::handler, http::get("/accounts/{id}", public = true)]]
		static int show(struct cell_call *, struct site *, const struct which *in, struct which *out)
		{
			*out = *in;
			return 0;
		}
	C
	printf '[cell]\nname = site\nexec = site\n[uses]\ncelldb = all\n' >site.cell
	project_enter "$PWD" site
	mesh_on 1 cell -q run http
	mesh_on 1 cellc $flags -o site site.c "-L$CELL_BUILD/lib" -lcell-main -lcell
	mesh_on 1 cell -q run ./site.cell
	url=$(mesh_on 1 cell http address)
	NODE_STATE=$disk/state mesh_up 4 "metrics = auto"
	mesh_join 4
	mesh_wait 4
	prometheus_start
	until_so 25 has 'sum(up{job="cell"}) == 4' || { query up; cat prometheus.log; false; }

	promtool check rules "$share/alerts.yml"
	while read -r expression; do
		until_so 20 has_with_work "$expression" || { echo "no data: $expression"; false; }
	done < <(jq -r '.panels[].targets[].expr' "$share/grafana.json" |
		sed 's/[$]__rate_interval/10s/g; s/[$]node\|[$]cell/.*/g')
	for i in 1 2 3; do
		mesh_on "$i" cell telemetry metrics >metrics
		promtool check metrics <metrics
	done
	until_so 20 is_calm

	fallocate -l "$(($(df --output=avail "$disk" | tail -n 1) - 1024))K" "$disk/filler"
	mesh_on 1 cell -q run greeter
	until_so 20 has "cell_restarts_total{cell=\"greeter\", node=\"${name[1]}\"}"
	for i in 1 2 3; do
		until_so 20 eval 'mesh_on 1 cell ps greeter | grep -q " ready "'
		replicas_kill 1 greeter
	done
	until_so 30 fires CellCrashLoop || { query 'cell_restarts_total > 0'; false; }
	until_so 30 fires CellDiskFull
	mesh_kill 2
	mesh_kill 3
	until_so 30 fires CellNodeDown
	until_so 30 fires CellNodeUnreachable
	until_so 30 fires CellMajorityLost

	rm "$disk/filler"
	mesh_again 2
	mesh_again 3
	until_so 90 is_calm || { query ALERTS; false; }
}

@test "promtool tests each rule" {
	promtool check rules --lint-fatal "$share/alerts.yml"
	promtool test rules "$CELL_TOP/tests/real/alerts_test.yml"
	[ "$(sed -n 's/.*- alert: //p' "$share/alerts.yml" | sort)" = \
		"$(sed -n 's/.*alertname: \([A-Za-z]*\).*/\1/p' "$CELL_TOP/tests/real/alerts_test.yml" | sort -u)" ]
}

sum() {
	cell telemetry metrics | awk -v name="$1{" -v labels="$2" \
		'index($0, name) == 1 && $0 ~ labels { sum += $NF } END { print sum + 0 }'
}

@test "100,000 calls are 100,000, with instances retired in between" {
	local calls=0 made
	node_start "metrics = 127.0.0.1:0"
	cell -q run telemetry
	while ((calls < 99000)); do
		made=$(cell pinger --from-here --json -m greet -s 1 -c 64 -r 5000 -d 200ms greeter | jq .ok)
		calls=$((calls + made))
		((calls / 1000 % 7)) || cell telemetry metrics >/dev/null
		((calls / 1000 % 5)) || cell -q retire greeter
	done
	for (( ; calls < 100000; calls++)); do
		cell call greeter Greet '{"name": "a"}' >/dev/null
	done
	cell -q retire greeter
	[ "$(sum cell_calls_total 'cell="greeter"')" -eq 100000 ]
}

@test "a scrape of 1,000 instances reports the one that hangs, and prints its time" {
	local address pid round took
	node_start "metrics = 127.0.0.1:0" "sandbox = none"
	printf '[cell]\nname = many\nexec = %s\ninstances = 1020\n' "$CELL_BUILD/cells/greeter/greeter" >"$dir/many.cell"
	cell -q run "$dir/many.cell"
	until_so 60 eval '(($(cell ps many | grep -c " ready ") >= 1000))'
	until_so 60 eval '! cell ps many | grep -q " starting "'
	address=$(cell telemetry --counts --json | jq -r .http)
	pid=$(node_pids many | sed -n 500p)
	for round in first second hung still; do
		[ $round != hung ] || kill -STOP "$pid"
		took=$(curl -fs --noproxy '*' -o "$dir/$round" -w '%{time_total}' "http://$address/metrics")
		echo "# $round: $took s" >&3
	done
	kill -CONT "$pid"
	grep -q '^cell_instances_silent{.*cell="many".* 1$' "$dir/still"
}

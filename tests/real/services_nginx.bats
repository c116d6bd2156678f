#!/usr/bin/env bats
# What a server gets through the front door, beside nginx. See `make check-services`.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/integration/port/port"
load "$CELL_TOP/tests/bench/servers"

setup() {
	node_start
	service_write "$dir/site" server.py 'port = http'
	cell -q run "$dir/site"
	url=$(cell http address)
	cd "$BATS_TEST_TMPDIR" || return
}

teardown() {
	[ ${#pids[@]} -eq 0 ] || { kill "${pids[@]}"; wait "${pids[@]}" || true; }
	node_stop
}

die() { echo "$*"; return 1; }
server_run() { PORT=${1#*:} exec python3 "$sources/server.py" 3>&-; }
nginx_run() {
	exec 3>&-
	nginx_exec "listen $1; underscores_in_headers on; client_max_body_size 0;
		client_body_buffer_size 1m; large_client_header_buffers 4 32k;
		location / {
			proxy_pass ${urls[server]};
			proxy_http_version 1.1;
			proxy_set_header Connection '';
			proxy_set_header Host \$http_host;
			proxy_set_header X-Forwarded-For \$remote_addr;
			proxy_set_header X-Forwarded-Host \$http_host;
			proxy_set_header X-Forwarded-Proto \$scheme;
			proxy_set_header X-Real-IP \$remote_addr;
		}"
}

@test "2,000 generated requests arrive as through nginx" {
	peer_start server server_run
	peer_start nginx nginx_run
	python3 "$BATS_TEST_DIRNAME/services/compare.py" "$url" "${urls[nginx]}" 2000
}

# peak_kib: the most memory that the door and cell-host have had
peak_kib() {
	local pid
	for pid in $(node_pids http) $(family "$(node_pids site)"); do
		[[ $(<"/proc/$pid/comm") == python3 ]] || awk '/^VmHWM/ { print $2 }' "/proc/$pid/status"
	done | awk '{ sum += $1 } END { print sum }'
}

@test "an upload of 2 GiB takes under 32 MiB" {
	truncate -s 2G large
	[ "$(seen .size /large -T large --max-time 600)" = 2147483648 ]
	[ "$(seen .size /large -T large --max-time 600 --http2-prior-knowledge)" = 2147483648 ]
	[ "$(seen .size /large -T - --max-time 600 <large)" = 2147483648 ]
	echo "# the door and cell-host took $(peak_kib) KiB" >&3
	[ "$(peak_kib)" -lt 32768 ]
}

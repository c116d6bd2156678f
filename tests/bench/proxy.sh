#!/usr/bin/env bash
# The way through the front door and cell-host to an unchanged server, beside nginx and Caddy.
# shellcheck disable=SC2154,SC2016 # variables of tests/lib, and of nginx
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/proxy.sh [-h] [-n ROUNDS] [-t SECONDS]

Measures the CPU time that a proxy takes for a request, with 64 connections on loopback. The
server behind it is nginx with a fixed reply, and its time does not count. All proxies keep
their connections to it, and set the same forwarding headers. They take turns. Prints the
medians of the rounds, and the targets.

  -n ROUNDS   (7)
  -t SECONDS  of one proxy's turn (1)
TXT
}

die() {
	echo "proxy.sh: $*" >&2
	exit 1
}

rounds=7 seconds=1
while getopts hn:t: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) seconds=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$PATH:/usr/sbin
hash wrk nginx caddy || die "run make bench-proxy"
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/bench/servers"

reply='{"text":"0123456789abcdef"}'

# ---- The servers ----

# origin_write: a script that becomes the server, on the address of its argument
origin_write() {
	mkdir -p origin
	{
		declare -f nginx_exec
		echo 'cd "$(mktemp -d)"'
		echo "PATH=\$PATH:/usr/sbin nginx_exec \"listen \$1; location / { return 200 '${reply//\"/\\\"}'; }\""
	} >origin/start
	printf '%s\n' '[cell]' 'exec = bash start 127.0.0.1:$PORT' 'port = http' '[sandbox]' 'files = start' \
		>origin/origin.cell
	chmod -R a+rX origin
}

origin_run() { exec bash origin/start "$1"; }

nginx_run() {
	NGINX_HTTP="upstream origin { server ${urls[origin]#http://}; keepalive 64; keepalive_requests 1000000000; }" \
		nginx_exec "listen $1;"'
		location / {
			proxy_pass http://origin;
			proxy_http_version 1.1;
			proxy_set_header Connection "";
			proxy_set_header Host $http_host;
			proxy_set_header X-Forwarded-For $remote_addr;
			proxy_set_header X-Forwarded-Host $http_host;
			proxy_set_header X-Forwarded-Proto $scheme;
			proxy_set_header X-Real-IP $remote_addr;
		}'
}

caddy_run() {
	cat >Caddyfile <<-CONF
		{
			admin off
			auto_https off
		}
		http://:${1#*:} {
			bind 127.0.0.1
			reverse_proxy ${urls[origin]} {
				header_up X-Real-IP {remote_host}
				transport http {
					keepalive_idle_conns_per_host 64
				}
			}
		}
	CONF
	HOME=$PWD XDG_DATA_HOME=$PWD XDG_CONFIG_HOME=$PWD exec caddy run --adapter caddyfile --config Caddyfile
}

# processes PROXY: all of them. For Cell, that is the whole node but for the server.
processes() {
	local pid
	for pid in $(family "${pids[$1]:-$core}"); do
		[[ $1 == cell && $(<"/proc/$pid/comm") == nginx ]] || echo "$pid"
	done
}

# measure PROXY: print the microseconds of CPU time for a request
measure() {
	local all before n
	[ "$(curl -sS --noproxy '*' "${urls[$1]}/a")" = "$reply" ] || die "$1 gives a wrong reply"
	mapfile -t all < <(processes "$1")
	before=$(cpu_ns "${all[@]}")
	n=$(wrk -t 1 -c 64 -d "$seconds" --timeout 30 "${urls[$1]}/echo/7?text=a" | tee load.log |
		awk '/ requests in / { n = $1 } /Non-2xx|Socket errors/ { failed = 1 }
			END { print n; exit !n || failed }') || die "$1 failed: $(<load.log)"
	awk -v ns=$(($(cpu_ns "${all[@]}") - before)) -v n="$n" 'BEGIN { print ns / n / 1000 }'
}

median() { sort -g "$1.times" | sed -n "$(((rounds + 1) / 2))p"; }

# ---- The run ----

cleanup() {
	set +e
	[ ${#pids[@]} -eq 0 ] || { kill "${pids[@]}" 2>/dev/null; wait "${pids[@]}"; }
	node_stop
	rm -rf "$work"
}

work=$(mktemp -d "${TMPDIR:-/tmp}/cell-bench.XXXXXX")
chmod 755 "$work"
export TMPDIR=$work LC_ALL=C
cd "$work"
trap cleanup EXIT

echo "proxy: 64 connections; $(nginx -v 2>&1 | cut -d ' ' -f 3), Caddy $(caddy version | cut -d ' ' -f 1);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
origin_write
NODE_NAME=bench$$ node_start
cell -q run ./origin
urls[cell]=$(cell http address)
for peer in origin nginx caddy; do
	peer_start $peer ${peer}_run
done
proxies=(cell nginx caddy)
for ((round = 0; round < rounds; round++)); do
	for i in "${!proxies[@]}"; do
		proxy=${proxies[(round + i) % ${#proxies[@]}]}
		measure "$proxy" >>"$proxy.times"
	done
done
awk -v cell="$(median cell)" -v nginx="$(median nginx)" -v caddy="$(median caddy)" 'BEGIN {
	printf "CPU time of a request: Cell %.1f us, nginx %.1f us, Caddy %.1f us\n", cell, nginx, caddy
	printf "target, less than Caddy: %.2f times, %s\n", cell / caddy, cell < caddy ? "met" : "MISSED"
	printf "target, at most 1.5 times nginx: %.2f times, %s\n", cell / nginx,
		cell <= 1.5 * nginx ? "met" : "MISSED"
}'

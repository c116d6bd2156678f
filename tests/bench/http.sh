#!/usr/bin/env bash
# The cell http, beside Go's net/http, grpc-go and nginx.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/http.sh [-h] [-n ROUNDS] [-t SECONDS] [-i COUNT] [PART...]

Measures the servers' CPU time for a request, with 64 connections on loopback. The peers take
turns. Prints the medians of the rounds, and the targets. A PART is one of:
  get    a JSON route, beside Go's net/http and nginx's fixed reply
  post   the same with a JSON body, beside Go
  grpc   a unary call, beside grpc-go
  small  a file of 4 KiB, beside nginx
  large  a file of 256 KiB, beside nginx
  idle   the memory of idle connections

  -n ROUNDS   (7)
  -t SECONDS  of one peer's turn (1)
  -i COUNT    of idle connections (10000); a fifth of them with TLS
TXT
}

die() {
	echo "http.sh: $*" >&2
	exit 1
}

rounds=7 seconds=1 idle=10000
while getopts hn:t:i: option; do
	[[ $option == h || $OPTARG =~ ^[1-9][0-9]*$ ]] || option=wrong
	case $option in
	h) usage; exit 0 ;;
	n) rounds=$OPTARG ;;
	t) seconds=$OPTARG ;;
	i) idle=$OPTARG ;;
	*) usage >&2; exit 2 ;;
	esac
done
shift $((OPTIND - 1))
parts=(get post grpc small large idle)
for part; do
	[[ " ${parts[*]} " == *" $part "* ]] || die "there is no part '$part'; -h lists them"
done
[ $# -eq 0 ] || parts=("$@")
wanted() { [[ " ${parts[*]} " == *" $1 "* ]]; }
turns=()
for turn in 'get '{cell,go,nginx} {post,grpc}' '{cell,go} {small,large}' '{cell,nginx}; do
	! wanted "${turn% *}" || turns+=("$turn")
done

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bench/clients/go:$PATH:/usr/sbin
hash http-server grpc-server wrk h2load nginx || die "run make bench-http"
ulimit -Sn hard
! wanted idle || [ "$(ulimit -n)" -gt $((idle + 100)) ] ||
	die "$idle connections need more descriptors than the limit of $(ulimit -n); lower -i"
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/bench/servers"

# ---- The servers ----

go_run() { exec http-server "$1"; }
grpc_run() { exec grpc-server "$1"; }

nginx_run() {
	cat >nginx.conf <<-CONF
		daemon off;
		pid nginx.pid;
		events {}
		http {
			$(printf '%s_temp_path nginx.temp; ' client_body proxy fastcgi uwsgi scgi)
			access_log off;
			keepalive_requests 1000000000;
			sendfile on;
			tcp_nopush on;
			open_file_cache max=16;
			open_file_cache_valid 1s;
			server {
				listen $1;
				root $dir/bench/web;
				location = /small { sendfile off; }
				location /echo/ { default_type application/json; return 200 '$(<get.reply)'; }
			}
		}
	CONF
	exec nginx -e stderr -p "$work" -c nginx.conf
}

cell_start() {
	NODE_NAME=bench$$ node_start
	mkdir -p "$dir/bench/web"
	install -m 644 small.reply "$dir/bench/web/small"
	install -m 644 large.reply "$dir/bench/web/large"
	chmod 755 "$dir/bench" "$dir/bench/web"
	MANIFEST='[sandbox]\nfiles = web' http_app bench "$CELL_TOP/tests/bench/http_cell.c" -O2
	urls[cell]=$url
}

# ---- The requests ----

text=0123456789abcdef
declare -A paths=([get]="/echo/7?text=$text" [post]=/echo [grpc]=/cell.bench.v1.Bench/Echo
	[small]=/small [large]=/large)
grpc_headers=(-H 'content-type: application/grpc' -H 'te: trailers')

requests_write() {
	printf '{"text":"%s","number":7}' $text >post.request
	printf '{"text":"%shaaaaaaa"}' $text | tee get.reply >post.reply
	printf '\0\0\0\0\x14\x0a\x10%s\x10\x07' $text >grpc.request
	printf '\0\0\0\0\x1a\x0a\x18%shaaaaaaa' $text >grpc.reply
	head -c 4096 /dev/urandom >small.reply
	head -c 262144 /dev/urandom >large.reply
	echo "wrk.method, wrk.body = 'POST', '$(<post.request)'" >post.lua
}

# check PART URL: whether the reply is right
check() {
	local options=()
	case $1 in
	post) options=(-H 'content-type: application/json' --data-binary @post.request) ;;
	grpc) options=(--http2-prior-knowledge "${grpc_headers[@]}" --data-binary @grpc.request) ;;
	esac
	curl -sS --noproxy '*' --max-time 30 "${options[@]}" "$2" | cmp - "$1.reply"
}

# drive PART URL: print how many requests were answered; fails if one of them failed
drive() {
	local options=()
	if [ "$1" = grpc ]; then
		# h2load does not read grpc-status. But a call that fails has no data.
		h2load -c 64 -D "$seconds" "${grpc_headers[@]}" -d grpc.request "$2" | tee load.log |
			awk -v size="$(wc -c <grpc.reply)" '
				/^requests:/ { n = $8; failed = $10 }
				/^traffic:/ { bytes = substr($(NF - 1), 2) + 0 }
				END { print n; exit !n || failed || bytes < (n - 64) * size }'
		return
	fi
	[ "$1" != post ] || options=(-H 'content-type: application/json' -s post.lua)
	wrk -t 1 -c 64 -d "$seconds" "${options[@]}" "$2" | tee load.log |
		awk '/ requests in / { n = $1 } /Non-2xx|Socket errors/ { failed = 1 }
			END { print n; exit !n || failed }'
}

# measure PART PEER: print the requests of one turn, the server's CPU time, and the handler's
measure() {
	local server=$2 all before handler handler_before n
	[ "$1 $2" != "grpc go" ] || server=grpc
	check "$1" "${urls[$server]}${paths[$1]}" || die "$2 gives a wrong reply in the part $1"
	mapfile -t all < <(family "${pids[$server]:-$core}")
	handler=$(node_pids bench)
	before=$(cpu_ns "${all[@]}") handler_before=$(cpu_ns "$handler")
	n=$(drive "$1" "${urls[$server]}${paths[$1]}") || die "$1 failed at $2: $(<load.log)"
	echo "$n $(($(cpu_ns "${all[@]}") - before)) $(($(cpu_ns "$handler") - handler_before))"
}

# idle_measure: each protocol gets a new process, which has no freed memory to use again
idle_measure() {
	local tls=$CELL_STATEDIR/http/tls/localhost protocol scheme count url kib
	mkdir -p "$tls"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
		-addext subjectAltName=DNS:localhost -keyout "$tls/privkey.pem" \
		-out "$tls/fullchain.pem" 2>/dev/null
	printf '[http]\nlisten = 127.0.0.1:0 https://127.0.0.1:0\n' >"$CELL_STATEDIR/http/http.conf"
	chown -R --reference="$CELL_STATEDIR/http" "$CELL_STATEDIR/http"
	for protocol in HTTP/{1.1,2}{,+TLS}; do
		scheme=http count=$idle
		[[ $protocol != *TLS ]] || scheme=https count=$(((idle + 4) / 5)) # handshakes are slow
		cell -q retire http
		cell -q run http
		url=$(cell http address --json | grep -o "$scheme://127.0.0.1:[0-9]*" | sort -u)
		kib=$(python3 "$CELL_TOP/tests/bench/http_idle.py" "$(node_pids http)" "$url" \
			"${protocol:5:1}" "$count" "$tls/fullchain.pem")
		echo "idle $protocol $kib $count"
	done
}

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

echo "http: 64 connections; $(go version | cut -d ' ' -f 3), $(nginx -v 2>&1 | cut -d ' ' -f 3);" \
	"$(nproc) CPUs, load $(cut -d ' ' -f 1 /proc/loadavg)"
requests_write
cell_start
for peer in go grpc nginx; do peer_start $peer ${peer}_run; done
for ((round = 1; round <= rounds; round++)); do
	for i in "${!turns[@]}"; do
		turn=${turns[(round - 1 + i) % ${#turns[@]}]}
		figures=$(measure "${turn% *}" "${turn#* }")
		echo "$round $turn $figures"
	done
done >results
! wanted idle || idle_measure >>results
awk -v rounds="$rounds" -v seconds="$seconds" -f "$CELL_TOP/tests/bench/rounds.awk" \
	-f "$CELL_TOP/tests/bench/http.awk" results

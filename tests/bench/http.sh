#!/usr/bin/env bash
# The cell http, beside actix-web, Go's net/http, grpc-go, nginx and h2o.
# shellcheck disable=SC2154 # variables of tests/lib
set -e -o pipefail

usage() {
	cat <<'TXT'
usage: O=BUILD tests/bench/http.sh [-h] [-n ROUNDS] [-t SECONDS] [-i COUNT] [PART...]

Measures the servers' CPU time for a request, with 64 connections on loopback. The peers take
turns. Prints the medians of the rounds, and the targets. A PART is one of:
  get        a JSON route, beside actix-web and Go, and the fixed replies of nginx and h2o
  post       the same with a JSON body, beside actix-web and Go
  grpc       a unary call, beside grpc-go
  small      a file of 4 KiB, beside nginx and h2o
  large      a file of 256 KiB, beside nginx and h2o
  get-tls    get over TLS, beside actix-web and h2o
  post-tls   post over TLS, beside actix-web
  large-tls  large over TLS, beside h2o
  idle       the memory of idle connections

  -n ROUNDS   (7)
  -t SECONDS  of one peer's turn (1); with TLS three times that, for its handshakes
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
parts=(get post grpc small large get-tls post-tls large-tls idle)
for part; do
	[[ " ${parts[*]} " == *" $part "* ]] || die "there is no part '$part'; -h lists them"
done
[ $# -eq 0 ] || parts=("$@")
wanted() { [[ " ${parts[*]} " == *" $1 "* ]]; }

CELL_TOP=$(cd "$(dirname "$0")/../.." && pwd)
CELL_BUILD=$(cd "$CELL_TOP" && realpath "${O:-build}")
PATH=$CELL_BUILD/bin:$CELL_BUILD/tests/bench/clients/go:$PATH:/usr/sbin
PATH=$CELL_BUILD/tests/bench/actix/release:$PATH
hash http-server grpc-server wrk h2load nginx || die "run make bench-http"
ulimit -Sn hard
! wanted idle || [ "$(ulimit -n)" -gt $((idle + 100)) ] ||
	die "$idle connections need more descriptors than the limit of $(ulimit -n); lower -i"
# shellcheck disable=SC1090 # what bats has
load() { . "$1.bash"; }
bats_require_minimum_version() { :; }
load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/bench/servers"

# These two may be missing. actix has a worker for each CPU, and actix1 has one.
declare -A missing=()
if ! hash bench-actix 2>/dev/null; then
	missing[actix]="make bench-http builds it, with cargo $(sed -n 's/^rust-version = "\(.*\)"/\1/p' \
		"$CELL_TOP/tests/bench/actix/Cargo.toml") or newer"
fi
hash h2o 2>/dev/null || missing[h2o]='install it; Debian 12 has a package'
turns=()
for turn in 'get '{cell,actix,actix1,go,nginx,h2o} 'post '{cell,actix,go} 'grpc '{cell,go} \
	{small,large}' '{cell,nginx,h2o} 'get-tls '{cell,actix,h2o} 'post-tls '{cell,actix} \
	'large-tls '{cell,h2o}; do
	peer=${turn#* }
	if wanted "${turn% *}" && [ -z "${missing[${peer%1}]:-}" ]; then turns+=("$turn"); fi
done

# ---- The servers ----

go_run() { exec http-server "$1"; }
grpc_run() { exec grpc-server "$1"; }
actix_run() { exec bench-actix "$1" "$(nproc)"; }
actix1_run() { exec bench-actix "$1" 1; }
actix_tls_run() { exec bench-actix "$1" "$(nproc)" fullchain.pem privkey.pem; }

# h2o_run ADDRESS [SSL]. It has no fixed reply but a file, or a script that is slower.
h2o_run() {
	cat >"h2o-$1.conf" <<-CONF
		listen: { host: ${1%:*}, port: ${1#*:}${2:+, ssl: $2} }
		hosts:
		  default:
		    paths:
		      /echo/7: { file.file: $work/get.json }
		      /: { file.dir: $dir/bench/web }
	CONF
	exec h2o -c "h2o-$1.conf"
}

# Its process for keys takes only RSA. The certificate has no issuer to ask.
h2o_tls_run() {
	h2o_run "$1" '{ certificate-file: fullchain.pem, key-file: privkey.pem, neverbleed: OFF,
	  ocsp-update-interval: 0 }'
}

nginx_run() {
	nginx_exec "listen $1;
		root $dir/bench/web;
		location = /small { sendfile off; }
		location /echo/ { default_type application/json; return 200 '$(<get.reply)'; }"
}

# cell_address SCHEME
cell_address() { cell http address --json | grep -o "$1://127.0.0.1:[0-9]*" | sort -u; }

http_restart() {
	cell -q retire http
	cell -q run http
}

cell_start() {
	NODE_NAME=bench$$ node_start
	mkdir -p "$dir/bench/web"
	install -m 644 small.reply "$dir/bench/web/small"
	install -m 644 large.reply "$dir/bench/web/large"
	chmod 755 "$dir/bench" "$dir/bench/web"
	MANIFEST='[sandbox]\nfiles = web' http_app bench "$CELL_TOP/tests/bench/http_cell.c" -O2
	mkdir -p "$CELL_STATEDIR/http/tls/localhost"
	cp fullchain.pem privkey.pem "$CELL_STATEDIR/http/tls/localhost"
	printf '[http]\nlisten = 127.0.0.1:0 https://127.0.0.1:0\n' >"$CELL_STATEDIR/http/http.conf"
	chown -R --reference="$CELL_STATEDIR/http" "$CELL_STATEDIR/http"
	http_restart
	urls[cell]=$(cell_address http) urls[cell_tls]=$(cell_address https)
}

# server_of PART PEER: its name in urls and pids
server_of() {
	case "$1 $2" in
	'grpc go') echo grpc ;;
	*-tls\ *) echo "$2_tls" ;;
	*) echo "$2" ;;
	esac
}

peers_start() {
	local turn server
	for turn in "${turns[@]}"; do
		server=$(server_of "${turn% *}" "${turn#* }")
		[ -z "${urls[$server]:-}" ] || continue
		peer_start "$server" "${server}_run"
		[[ $server != *_tls ]] || urls+=(["$server"]="https${urls[$server]#http}")
	done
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
	install -m 644 get.reply get.json
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \
		-addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout privkey.pem \
		-out fullchain.pem 2>/dev/null
}

# check PART URL: whether the reply is right
check() {
	local options=(--http1.1 --cacert fullchain.pem)
	case $1 in
	post) options+=(-H 'content-type: application/json' --data-binary @post.request) ;;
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
	local kind=${1%-tls} server all before handler handler_before n
	local seconds=$seconds
	[ "$kind" = "$1" ] || seconds=$((3 * seconds))
	server=$(server_of "$1" "$2")
	check "$kind" "${urls[$server]}${paths[$kind]}" || die "$2 gives a wrong reply in the part $1"
	mapfile -t all < <(family "${pids[$server]:-$core}")
	handler=$(node_pids bench)
	before=$(cpu_ns "${all[@]}") handler_before=$(cpu_ns "$handler")
	n=$(drive "$kind" "${urls[$server]}${paths[$kind]}") || die "$1 failed at $2: $(<load.log)"
	echo "$n $(($(cpu_ns "${all[@]}") - before)) $(($(cpu_ns "$handler") - handler_before))"
}

# idle_measure: each protocol gets a new process, which has no freed memory to use again
idle_measure() {
	local protocol scheme count kib
	for protocol in HTTP/{1.1,2}{,+TLS}; do
		scheme=http count=$idle
		[[ $protocol != *TLS ]] || scheme=https count=$(((idle + 4) / 5)) # handshakes are slow
		http_restart
		kib=$(python3 "$CELL_TOP/tests/bench/http_idle.py" "$(node_pids http)" \
			"$(cell_address $scheme)" "${protocol:5:1}" "$count" fullchain.pem)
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
[ -n "${missing[actix]:-}" ] || grep -o '^actix-web = { version = "=[0-9.]*' \
	"$CELL_TOP/tests/bench/actix/Cargo.toml" | sed 's/ = .*=/ version /'
[ -n "${missing[h2o]:-}" ] || h2o -v | sed -n 1p
requests_write
cell_start
peers_start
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
for peer in "${!missing[@]}"; do
	echo "MISSING: $peer was not measured: ${missing[$peer]}"
done

# Starts and measures the servers of http.sh, proxy.sh, graphql.sh, blob.sh, conduit.sh and app.sh.
# shellcheck disable=SC2034 # they use the variables

declare -gA pids=() urls=()

# peer_start NAME FUNCTION: run it with a free address, until it listens there
peer_start() {
	local port
	port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
	"$2" "127.0.0.1:$port" >"$1.log" 2>&1 &
	pids[$1]=$! urls[$1]=http://127.0.0.1:$port
	until_so 30 grep -q " 0100007F:$(printf %04X "$port") 00000000:0000 0A " /proc/net/tcp ||
		die "$1 does not listen: $(tail -n 3 "$1.log")"
}

# nginx_exec DIRECTIVES: become nginx with one such server, in the current folder. $NGINX_HTTP
# adds lines beside it.
nginx_exec() {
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
			${NGINX_HTTP:-}
			server { $1 }
		}
	CONF
	exec nginx -e stderr -p "$PWD" -c nginx.conf
}

# family PID: it and all its descendants
family() {
	local child
	echo "$1"
	for child in $(pgrep -P "$1"); do family "$child"; done
}

# cpu_ns PID...: the time that all their threads have run
cpu_ns() {
	local pid
	for pid; do cat "/proc/$pid"/task/*/schedstat; done | awk '{ ns += $1 } END { printf "%.0f\n", ns }'
}

# memory WHEN PEER...: of all processes of each peer. A page that several share counts once.
memory() {
	local peer pid
	for peer in "${@:2}"; do
		for pid in $(family "${pids[$peer]}"); do
			echo "$(<"/proc/$pid/comm") $(awk '/^Pss(_Anon)?:/ { printf "%s ", $2 }' "/proc/$pid/smaps_rollup")"
		done | sort -k 2nr | awk -v who="$1, $peer" '
			{ all += $2; anon += $3 }
			NR <= 4 { most = most sprintf(", %s %.1f", $1, $2 / 1024) }
			END { printf "memory %-22s %6.1f MiB, %5.1f without files; %d processes%s\n",
				who ":", all / 1024, anon / 1024, NR, most }'
	done
}

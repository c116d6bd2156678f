# Starts and measures the servers of http.sh and conduit.sh.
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

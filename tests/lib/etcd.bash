# Helpers for stories with an etcd cluster of their own, beside tests/lib/node:
#
#	setup() { node_start; etcd_start 3; etcd_conf; }
#	teardown() { node_stop; etcd_stop; }
#
# Member I is called etcdI, listens at ${etcd_urls[I]}, and is process ${etcd_pids[I]}.
# TEST_ETCD names another server than the `etcd` in PATH.

load "$CELL_TOP/tests/lib/until"

# etcd_ip I: of the loopback network, for this process alone
etcd_ip() { echo "127.$((1 + $$ / 250 % 250)).$((1 + $$ % 250)).$((100 + $1))"; }

# etcd_plan N [FLAG...]: a cluster of N members, none of which runs yet
etcd_plan() {
	local i
	: "${etcd_dir:=$(mktemp -d "${TMPDIR:-/tmp}/cell-etcd.XXXXXX")}"
	etcd_flags=("${@:2}") etcd_peers=
	for ((i = 1; i <= $1; i++)); do
		etcd_urls[i]=${etcd_scheme:-http}://$(etcd_ip "$i"):7379
		etcd_peers+=${etcd_peers:+,}etcd$i=http://$(etcd_ip "$i"):7380
	done
}

# etcd_up I: start member I, or start it again on its data
etcd_up() {
	local peer
	peer=http://$(etcd_ip "$1"):7380
	"${TEST_ETCD:-etcd}" --name "etcd$1" --data-dir "$etcd_dir/$1" \
		--listen-client-urls "${etcd_urls[$1]}" --advertise-client-urls "${etcd_urls[$1]}" \
		--listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
		--initial-cluster "$etcd_peers" --heartbeat-interval 30 --election-timeout 300 \
		--max-txn-ops 512 --max-request-bytes 2097152 --bcrypt-cost 4 \
		"${etcd_flags[@]}" >>"$etcd_dir/$1.log" 2>&1 3>&- &
	etcd_pids[$1]=$!
}

# etcd_start N [FLAG...]: a cluster of N members that has a leader
etcd_start() {
	local i
	etcd_plan "$@"
	for i in "${!etcd_urls[@]}"; do
		etcd_up "$i"
	done
	for i in "${!etcd_urls[@]}"; do
		until_so 30 grep -q 'ready to serve' "$etcd_dir/$i.log" || { cat "$etcd_dir/$i.log"; return 1; }
	done
}

# etcd_ctl ARGUMENT...: etcdctl, on this cluster
etcd_ctl() {
	local IFS=,
	etcdctl --endpoints "${etcd_urls[*]}" --dial-timeout 30s --command-timeout 30s "$@"
}

# etcd_conf [LINE...]: the node of $CELL_STATEDIR uses this cluster, once its consensus starts
etcd_conf() {
	printf '%s\n' 'backend = etcd' "endpoints = ${etcd_urls[*]}" "$@" | etcd_give consensus.conf
}

# etcd_give NAME: stdin becomes that file in the state folder of consensus
etcd_give() {
	local folder=$CELL_STATEDIR/consensus
	mkdir -p "$folder"
	(umask 077 && cat >"$folder/$1")
}

# etcd_kill I
etcd_kill() {
	kill -9 "${etcd_pids[$1]}"
	wait "${etcd_pids[$1]}" 2>/dev/null || true
	unset "etcd_pids[$1]"
}

etcd_stop() {
	local i
	for i in "${!etcd_pids[@]}"; do
		etcd_kill "$i"
	done
	[ -z "${etcd_dir:-}" ] || rm -rf "$etcd_dir"
}

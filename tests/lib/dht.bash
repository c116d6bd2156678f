# Helpers for stories of the DHT. Its nodes are no mesh: each is a cellcore with the cell dht.
#
#	load "$CELL_TOP/tests/lib/dht"
#	setup() { dht_start 3; }
#	teardown() { dht_stop; }
#
# Node I listens at ${address[I]}, in a /24 of its own. $DHT_CONF has lines for every dht.conf.
# Ids are random. With the number $DHT_SEED, node I has the same id in every run.

load "$CELL_TOP/tests/lib/until"

# on I WORD...: `cell WORD...` on node I
on() { CELL_RUNDIR=$dir/$1 cell "${@:2}"; }

# dht_namespace: nodes that start after it have a loopback device of their own, in $NODE_IN
dht_namespace() {
	ip netns add "cell-dht-$$" 2>/dev/null || skip "no network namespaces: for root only"
	namespace=cell-dht-$$ NODE_IN="nsenter --net=/run/netns/cell-dht-$$"
	ip -n "$namespace" link set lo up
}

# dht_up I [OPTION...]: start node I, new or again, with these options of cellcore
dht_up() {
	[ -n "${dir:-}" ] || { dir=$(mktemp -d "${TMPDIR:-/tmp}/cell-dht.XXXXXX") && chmod 755 "$dir"; }
	if [ ! -e "$dir/$1" ]; then
		mkdir -m 700 "$dir/$1"
		printf '[node]\nname = dht%s-%s\n' "$1" $$ >"$dir/$1/node.conf"
		[ -z "${DHT_CONF:-}" ] || dht_conf "$1" "$DHT_CONF"
		[ -z "${DHT_SEED:-}" ] || dht_key "$1" $((DHT_SEED * 1000 + $1))
	fi
	# shellcheck disable=SC2086 # a command, such as nsenter, or nothing
	${NODE_IN:-} cellcore --rundir "$dir/$1" --statedir "$dir/$1/state" "${@:2}" >>"$dir/$1.log" 2>&1 3>&- &
	cores[$1]=$!
	until_so 30 on "$1" ps >/dev/null 2>&1
}

# dht_conf I LINE...: the dht.conf of node I
dht_conf() {
	mkdir -p "$dir/$1/state/dht"
	printf '%s\n' '[dht]' "${@:2}" >"$dir/$1/state/dht/dht.conf"
}

# dht_key I NUMBER: the secret key of node I
dht_key() {
	mkdir -p "$dir/$1/state/dht"
	printf '%032d' "$2" >"$dir/$1/state/dht/key"
	chmod 600 "$dir/$1/state/dht/key"
}

# dht_join I [ADDRESS]: node I listens, and joins through ADDRESS
dht_join() {
	local stats
	stats=$(on "$1" dht bootstrap --json --listen "127.$((1 + $$ % 250)).$1.1:0" "${@:2}")
	[[ $stats =~ \"address\":\"([^\"]+) ]]
	address[$1]=${BASH_REMATCH[1]}
}

# dht_start N: so many nodes, joined through the first
dht_start() {
	local i
	for ((i = 1; i <= $1; i++)); do
		dht_up "$i"
		# shellcheck disable=SC2086 # nothing for the first
		dht_join "$i" ${address[1]:-}
	done
}

# dht_down I: end node I in order. dht_kill I: kill -9 of its cellcore, and so of its cells.
dht_down() { dht_signal TERM "$1"; }
dht_kill() { dht_signal KILL "$1"; }
dht_signal() {
	kill "-$1" "${cores[$2]}"
	wait "${cores[$2]}" 2>/dev/null || true
	unset "cores[$2]"
}

dht_stop() {
	[ -z "${namespace:-}" ] || ip netns delete "$namespace"
	[ -n "${dir:-}" ] || return 0
	[ -z "${cores[*]}" ] || { kill "${cores[@]}" && wait "${cores[@]}"; } || true
	rm -rf "$dir"
}

# stat_of I NAME: a number of `cell dht stats`. stat_is I NAME NUMBER: whether it is that.
stat_of() { [[ $(on "$1" dht stats --json) =~ \"$2\":([0-9]+) ]] && echo "${BASH_REMATCH[1]}"; }
stat_is() { [ "$(stat_of "$1" "$2")" = "$3" ]; }

# gives I NAME VALUE: whether `cell dht get NAME` on node I prints it
gives() { [ "$(on "$1" dht get "$2" 2>&1)" = "$3" ]; }

# refused STATUS TEXT I WORD...: `cell dht WORD...` on node I fails so
refused() {
	run on "$3" dht "${@:4}"
	[ "$status" -eq "$1" ] && [[ $output == *"$2"* ]] || { echo "exit $status: $output"; return 1; }
}

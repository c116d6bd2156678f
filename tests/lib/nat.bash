# Nodes behind routers, in network namespaces of the test's own. It builds on tests/lib/mesh:
#
#	setup() { nat_internet; }
#	teardown() { nat_stop; }
#
# The internet is the switch of mesh_switch, where node I has 10.77.0.I. Router R has 10.77.0.10R
# there, and its nodes have 192.168.R.I. No namespace has a route off this machine.

nat_internet() {
	mesh_switch
	# On a busy machine TLS may overtake QUIC.
	export CELL_GATEWAY_TRANSPORT=quic
	command -v nft >/dev/null || { echo "no nft: scripts/install-deps.sh test-all"; return 1; }
}

# nat_router R kept|random: a home router. It lets in only answers, and has no hairpin. It keeps
# the source port, or takes a random one for each destination.
nat_router() {
	local space=$switch-router$1 flags=
	[ "$2" = kept ] || flags=fully-random
	ip netns add "$space"
	routers+=("$space")
	ip -n "$switch" link add "wan$1" master hub up type veth peer name wan netns "$space"
	ip -n "$space" -batch - <<-EOF
		link add lan up type bridge
		addr add 192.168.$1.254/24 dev lan
		addr add 10.77.0.10$1/24 dev wan
		link set wan up
	EOF
	# A container's /proc/sys is read-only. This mount and this setting are the router's alone.
	ip netns exec "$space" sh -c '[ -w "$0" ] || mount -t proc proc /proc; echo 1 >"$0"' \
		/proc/sys/net/ipv4/ip_forward || skip "a network namespace cannot forward packets here"
	ip netns exec "$space" nft -f - <<-EOF
		table ip router {
			chain out { type nat hook postrouting priority srcnat; oifname "wan" masquerade $flags; }
			chain own { type filter hook input priority filter; policy drop; }
			chain through {
				type filter hook forward priority filter;
				iifname "wan" ct state != { established, related } drop
			}
		}
	EOF
}

# nat_node I [R [CONF-LINE...]]: start node I with a gateway: on the internet, or behind router R
nat_node() {
	local i=$1 space=$switch-$1
	mesh_wire "$i"
	if [ -n "${2:-}" ]; then
		ip -n "$switch" link set "port$i" netns "$switch-router$2"
		ip -n "$switch-router$2" link set "port$i" master lan up
		ip[i]=192.168.$2.$i
		ip -n "$space" -batch - <<-EOF
			addr flush dev eth0
			addr add ${ip[i]}/24 dev eth0
			route add default via 192.168.$2.254
		EOF
	fi
	[ -z "${NAT_DEFAULT_LISTEN:-}" ] || unset CELL_GATEWAY_LISTEN
	name[i]=node$i-$$
	NODE_NAME=${name[i]} NODE_IN=${wired[i]} node_start "gateway = gateway" "${@:3}"
	home[i]=$dir cores[i]=$core
	addresses[i]=${CELL_GATEWAY_LISTEN:+CELL_GATEWAY_LISTEN=$CELL_GATEWAY_LISTEN}
	until_so 20 nat_says "$i" '.addresses != []' true
}

# nat_readdress R HOST: router R gets the address 10.77.0.HOST, and forgets its mappings
nat_readdress() {
	ip -n "$switch-router$1" -batch - <<-EOF
		addr flush dev wan
		addr add 10.77.0.$2/24 dev wan
	EOF
}

# nat_says I FILTER TEXT: jq makes TEXT of node I's `cell gateway --json`
nat_says() { [ "$(mesh_on "$1" cell gateway --json 2>/dev/null | jq -r "$2")" = "$3" ]; }

nat_stop() {
	local space
	for space in "${routers[@]}"; do
		ip netns del "$space"
	done
	mesh_stop
}

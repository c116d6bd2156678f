# Several meshes that have accepted each other. Each has one node of tests/lib/mesh.bash, and the
# others know mesh I as mI. End them with mesh_stop.
# shellcheck disable=SC2154 # tests/lib/mesh sets them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"

# markets_start N [CONF-LINE...]: their keys are in ${keys[I]}
markets_start() {
	local i j n=$1
	shift
	for ((i = 1; i <= n; i++)); do
		mesh_up "$i" "$@"
		market_join_dht "$i"
		mesh_on "$i" cell -q mesh create >/dev/null
		keys[i]=$(mesh_on "$i" cell mesh key)
	done
	for ((i = 1; i <= n; i++)); do
		for ((j = 1; j <= n; j++)); do
			((i == j)) || mesh_on "$i" cell -q mesh accept "${keys[j]}" as "m$j"
		done
	done
}

# market_join_dht I: node 1 founds it
market_join_dht() {
	if (($1 == 1)); then
		mesh_on 1 cell -q dht bootstrap --listen "${ip[1]}:7412"
	else
		until_so 20 mesh_on "$1" cell -q dht bootstrap "${ip[1]}:7412" --listen "${ip[$1]}:7412"
	fi
}

# market_sellers I CAPABILITY: the meshes that give node I a quote, the cheapest first
market_sellers() {
	mesh_on "$1" cell market find "$2" --json | jq -r '[.candidates[].mesh] | join(" ")'
}

# market_line I J FILTER: jq on node I's statement for mesh J
market_line() {
	mesh_on "$1" cell market statement "m$2" --json | jq -cr ".meshes[0] | $3"
}

# market_agrees I J: each has bought what the other has sold, and both say so
market_agrees() {
	local ours
	ours=$(market_line "$1" "$2" '[.check, .bought, .sold]')
	echo "$ours"
	[[ $ours == '["agrees",'* && $ours == "$(market_line "$2" "$1" '[.check, .sold, .bought]')" ]]
}

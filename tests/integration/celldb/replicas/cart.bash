# Helpers for stories with cart.c.
# shellcheck disable=SC2154 # variables of the helpers

load "$CELL_TOP/tests/lib/replicas"

# cart_build [PROGRAM FLAG...]
# shellcheck disable=SC2120 # the stories pass them
cart_build() { replicas_build "$CELL_TOP/tests/integration/celldb/replicas/cart.c" "$@"; }

# cart_start NODES: a mesh whose nodes all have the table
cart_start() {
	local i
	replicas_start 0 "$1"
	cart_build
	for i in "${!home[@]}"; do
		cart_on "$i" each
	done
}

cart_on() { mesh_on "$1" ./cart "${@:2}"; }

# versions_on I ID: the items of each version, oldest first
versions_on() { db_on "$1" get cart "$2" --json | jq -c .items | xargs; }

# carts_agree: all nodes have the same versions
carts_agree() {
	local i first
	first=$(db_on 1 scan cart --csv) || return
	for i in "${!home[@]}"; do
		[ "$(db_on "$i" scan cart --csv)" = "$first" ] || return
	done
}

# celldb_off I, celldb_on I: its folder may be changed between them
celldb_off() {
	mesh_on "$1" cell -q disable celldb
	until_so 30 prints "" mesh_on "$1" node_pids celldb
}
celldb_on() { mesh_on "$1" cell -q enable celldb; }

health_has() { [[ $(mesh_on "$1" cell health celldb 2>&1) == *"$2"* ]]; }

# Helpers for stories that back up a mesh, and restore it on new servers.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"

# servers_new I J...: new servers with these numbers; commands go to node I
servers_new() {
	local i
	mesh_up "$1"
	cell -q init --server "${ip[$1]}"
	for i in "${@:2}"; do
		mesh_up "$i"
		servers_join "$i" "$1"
	done
	for i; do
		until_so 30 servers_are "$i" $#
		until_so 30 servers_vote "$i" "$(servers_voters $#)"
	done
	servers_at "$1"
}

# servers_lose I...: these nodes never run again
servers_lose() {
	local i
	for i; do
		mesh_down "$i"
		rm -r "${home[i]}"
		unset 'cores[i]' 'home[i]'
	done
}

# shop_build [FILE]: the cell shop with the code of FILE, once for all tests of a file. For setup_file.
# SHOP_USES is one more line for its [uses].
shop_build() {
	! has_sanitizer || return 0
	(
		NODE_NAME=build$$ node_start
		trap node_stop EXIT
		MANIFEST='[sandbox]\nsecrets = shop-key\n[serves]\nremote = */*\n[uses]\ncelldb = app macro'
		MANIFEST+='\nstream = app macro\nevents = macro\nsecret = app macro\nauth = issue'
		cell -q secret set shop-key --cell shop <<<sesame
		[ $# = 0 ] || MANIFEST+='\nblob = app macro\nsecurity = app'
		MANIFEST+="\n${SHOP_USES:-}"
		cat "$CELL_TOP/tests/integration/backup/shop.c" "$@" >"$dir/shop.c"
		http_build shop "$dir/shop.c" \
			-Wl,-u,cell_issue_token,-u,cell_issue_subject -lcell-issue
		cp -r "$dir/shop" "$BATS_FILE_TMPDIR"
	)
}

# shop_deploy: with three instances
shop_deploy() {
	cell -q secret set shop-key --cell shop <<<sesame
	cell -q db shards 2
	cp -r "$BATS_FILE_TMPDIR/shop" "${home[1]}"
	cell -q deploy "${home[1]}/shop" --instances 3
}

# web I PATH [CURL-OPTION...]: at the front door of node I
web() { curl -fsS --noproxy '*' --max-time 60 "$(mesh_on "$1" cell http address)$2" "${@:3}"; }

# column TABLE NAME: its values, in order
column() { cell db scan "shop/$1" --json | jq -r ".$2" | sort -n; }

# books_agree: each purchase has one parcel, one bill, one mail, and a total of 1
books_agree() {
	local purchases
	purchases=$(column purchase id)
	[ "$(column parcel id)" = "$purchases" ] || return
	[ "$(column bill purchase)" = "$purchases" ] || return
	[ "$(column mail purchase)" = "$purchases" ] || return
	[ "$(column total id)" = "$purchases" ] || return
	[ "$(column total n | uniq)" = 1 ]
}

all_healthy() {
	local i
	for i in "${!home[@]}"; do
		mesh_on "$i" cell health || return
	done
}

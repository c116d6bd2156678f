# What the stories of sites share. All nodes are wired, so none can reach a real CA.
# shellcheck disable=SC2034,SC2154 # the helpers share $dir, $home and $ip

bats_require_minimum_version 1.5.0

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/pebble"
load "$CELL_TOP/tests/lib/servers"

setup_file() {
	node_start
	http_build page "$BATS_TEST_DIRNAME/site/page.c"
	cp "$dir/page/page" "$BATS_FILE_TMPDIR"
	node_stop
}

teardown() {
	pebble_stop
	mesh_stop
}

# page_deploy CELL LINES [OPTION...]: deploy the program as CELL, with these lines of [deploy]
page_deploy() {
	local folder=$BATS_TEST_TMPDIR/$1
	mkdir -p "$folder"
	[ -e "$folder/$1" ] || cp "$BATS_FILE_TMPDIR/page" "$folder/$1"
	printf '[serves]\nremote = */*\n[deploy]\nwait = 100ms\n%s\n' "$2" >"$folder/$1.cell"
	cell -q deploy "$folder" "${@:3}"
}

# at_door I HOST PATH [CURL-OPTION...]: ask node I at its address on the loopback interface
at_door() {
	${wired[$1]} curl -sS --noproxy '*' -H "Host: $2" "${@:4}" "$(mesh_on "$1" cell http address)$3"
}

# site_shows I HOST CELL: that cell answers by HTTPS at node I
site_shows() { [ "$(site_get "$1" "https://$2/page" 2>/dev/null | jq -r .cell)" = "$3" ]; }

# door_says I TEXT: the door of node I is unhealthy, for that reason
door_says() {
	local said
	said=$(mesh_on "$1" cell health http 2>&1) && return 1
	[[ $said == *"$2"* ]]
}

door_is_well() { mesh_on "$1" cell -q health http >/dev/null 2>&1; }

# The cell `shelf`, for the stories of cache::table.
# shellcheck disable=SC2154,SC2086 # the helpers set them; lists of words

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"

# shelf_build FOLDER [FLAG...]: with a node. Makes a cell of FOLDER's name there, and enters that.
# $edit is a sed script for its source.
shelf_build() {
	local flags main libs cell=${1##*/}
	compile_setup
	cell -q run cache
	cell -q run "${database:-celldb}"
	project_enter "$1" "$cell"
	sed "s/\"shelf\"/\"$cell\"/; ${edit:-}" "$CELL_TOP/tests/integration/cache/shelf.c" >shelf.c
	printf '[uses]\ncache = app\n%s = app macro\n' "${database:-celldb}" >"$cell.cell"
	cellc $flags "${@:2}" -o "$cell" shelf.c $main "$CELL_BUILD/lib/libcell-cache.a" $libs
	chmod -R a+rX .
}

# two_of CELL: start a second instance. $a and $b are the options that choose one.
two_of() {
	local instances
	cell -q run --new "$1"
	mapfile -t instances < <(cell ps | awk -v cell="$1" '$2 == cell && $4 + 0 > 0 { print $1 }')
	export a="--instance=${instances[0]}" b="--instance=${instances[1]}"
}

# member_of NAME CELL-CALL-ARGUMENT...: that member of the reply, or "none" for NOT_FOUND
member_of() {
	local reply
	if reply=$(cell call "${@:2}" 2>&1); then
		jq -r ".$1 // 0" <<<"$reply"
	else
		[[ $reply == *NOT_FOUND* ]] && echo none || echo "$reply"
	fi
}

# book ID CENTS [TITLE]: another program writes that row
book() { cell -q db put book id="$1" cents="$2" title="${3:-Emma}"; }

# cents [OPTION...] ID
cents() { member_of cents "${@:1:$#-1}" "${shelf:-shelf}" get "{\"id\": ${*: -1}}"; }

# stopped CELL COMMAND...: run COMMAND while that cell answers nothing
stopped() {
	local pids status=0
	pids=$(node_pids "$1")
	kill -STOP $pids
	"${@:2}" || status=$?
	kill -CONT $pids
	return $status
}

# holds CENTS [OPTION...] ID: after a get, the process has that answer without the database
holds() {
	prints "$1" cents "${@:2}" || return
	stopped "${database:-celldb}" prints "$1" cents --timeout=2s "${@:2}"
}

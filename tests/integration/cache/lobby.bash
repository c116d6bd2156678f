# The cell `lobby`, for the stories of cache::preload.
# shellcheck disable=SC2034,SC2154,SC2086 # the helpers use and set them; lists of words

load shelf

shelf=lobby

# lobby_build FOLDER: with a node. $edit is a sed script for its source.
lobby_build() {
	local flags main libs
	compile_setup
	for cell in cache celldb stream; do cell -q run $cell; done
	project_enter "$1" lobby
	sed "${edit:-}" "$CELL_TOP/tests/integration/cache/lobby.c" >lobby.c
	printf '%s\n' '[cell]' 'exec = lobby' '[serves]' 'remote = */*' \
		'[uses]' {cache,celldb,stream}' = app macro' >lobby.cell
	cellc $flags -o lobby lobby.c $main "$CELL_BUILD/lib/libcell-cache.a" $libs
	chmod -R a+rX .
}

log_in() { cell call lobby log_in "{\"id\": $1, \"name\": \"$2\", \"device\": \"phone\"}"; }
# logged TEXT: how many lines of this node's log end so
logged() { cell logs -n 0 lobby | grep -c "$1\$" || true; }

# is_warm CENTS [OPTION...] ID: the process has that row. The get cannot be what has read it.
is_warm() { stopped celldb prints "$1" cents --timeout=200ms "${@:2}"; }

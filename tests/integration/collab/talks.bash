# The program talks.c, for stories.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/http"

talks_build() {
	MANIFEST='[uses]\ncollab = app' \
		http_build talks "$CELL_TOP/tests/integration/collab/talks.c"
}

# talks_start: for setup_file; a node that runs it, with $url
talks_start() {
	node_start
	export dir core url
	! has_sanitizer || return 0
	talks_build
	cell -q run "$dir/talks"
	url=$(cell http address)
}

# judges_install FOLDER [PACKAGE...]: the scripts of tests/real/collab, with the client of y-websocket
judges_install() {
	mkdir -p "$1"
	npm install --silent --ignore-scripts --no-audit --prefix "$1" \
		ws@8.23.4 y-websocket@3.1.0 yjs@13.6.33 "${@:2}"
	cp -R "$CELL_TOP"/tests/real/{collab,react} "$1"
}

# The program talks.c, for stories.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/http"

talks_build() {
	MANIFEST='[uses]\ncollab = app\n[serves]\nremote = */*' \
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

# The application "site", which is built on one node and deployed on others:
#
#	load site
#	setup() { site_start; }
#	teardown() { site_stop; }
#
# The current folder has site.app. Commands go to the first server.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/servers"
load "$CELL_TOP/tests/lib/compile"

# site_start [N]: a lone node, or N servers
site_start() {
	skip_if_sanitized
	compile_by_make
	export CELL_TELEMETRY_HTTP=off
	site_nodes=${1:-1}
	if [ "$site_nodes" -eq 1 ]; then
		mesh_up 1
	else
		servers_start "$1"
	fi
	mkdir "$BATS_TEST_TMPDIR/site"
	cd "$BATS_TEST_TMPDIR/site" || return
	site_cells shop
}

site_stop() {
	site_builder_stop
	mesh_stop
}

# site_cells CELL...: write site.app anew
site_cells() { printf '[app]\ncells = %s\n' "$*" >site.app; }

# site_add SECTION LINE: add a line to site.app
site_add() {
	grep -qx "\[$1\]" site.app || echo "[$1]" >>site.app
	sed -i "/^\[$1\]\$/a $2" site.app
}

# site_program CELL <SOURCE: write CELL/CELL.c, and the rest of its project if that is new
site_program() {
	if [ ! -d "$1" ]; then
		(project_enter "$1" "$1")
		# shellcheck disable=SC2016 # make expands it
		echo 'include $(shell cellc --makefile)' >"$1/Makefile"
		printf '[cell]\nexec = build/%s\nready-timeout = 60s\n' "$1" >"$1/$1.cell"
		printf '[deploy]\nwait = 10ms\n[uses]\n' >>"$1/$1.cell"
	fi
	printf '#include <cell/cell.h>\n[[cell::service("%s")]];\n' "$1" >"$1/$1.c"
	cat >>"$1/$1.c"
}

# site_builder COMMAND...: run it on the node that builds
site_builder() {
	CELL_RUNDIR=$builder/run CELL_STATEDIR=$builder/state \
		env -u CELL_GATEWAY_LISTEN -u CELL_GATEWAY_FROM "$@" 3>&-
}

site_builder_start() {
	builder=$(folder_new builder)
	site_builder cell -q up -t 60s
}

site_builder_stop() {
	[ -n "${builder:-}" ] || return 0
	site_builder cell -q down --force --drain 100ms
	rm -rf "$builder"
	builder=
}

# site_build: build all cells on a fresh node, as CI does
site_build() {
	site_builder_stop
	site_builder_start
	site_builder cell -q build --fix -- -s
	site_builder_stop
}

site_deploy() { cell deploy --grant "$@"; }
site_undo() { cell rollout undo site --grant "$@"; }

# site_rows TABLE [OPTION...]: print their number
site_rows() { cell db count "$@" | tr -dc 0-9; }

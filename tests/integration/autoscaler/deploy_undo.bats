#!/usr/bin/env bats
# An undo takes away what the newer version has added, unless something may need it.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/mesh"
load "$CELL_TOP/tests/lib/compile"

setup() {
	compile_setup
	mesh_up 1
	project_enter "$BATS_TEST_TMPDIR/shop/links" links
	printf '%s\n' '[uses]' {celldb,jobs}' = app macro' '[deploy]' 'wait = 10ms' >links.cell
	cat >links.c <<-'C'
		#include <cell/cell.h>
		#include <cell/jobs.h>
		[[cell::service("links")]];
		struct [[db::table, cell::message]] link {
			[[db::key]] uint64_t id;
		#ifdef STARS
			[[db::default(0)]] int64_t stars;
		#endif
		};
		[[cell::handler]] static int add(struct cell_call *call, const struct link *in) { struct link row = *in; return link_insert(call, &row); }
		#ifdef PING
		[[cell::handler]] static int ping(struct cell_call *) { return 0; }
		#endif
		#ifdef JOB
		[[jobs::task(retries = 0)]] static int fetch(struct cell_call *, const struct link *) { return 0; }
		#endif
	C
}
teardown() { mesh_stop; }

# build [-DVARIANT...]
# shellcheck disable=SC2086,SC2154 # lists of words, of compile_setup
build() { cellc --start $flags "$@" -o links links.c $main $libs; }

# front_write VERSION: a cell that may call links
front_write() {
	mkdir -p ../front
	cp "$CELL_BUILD/cells/greeter/greeter" ../front/front
	printf '%s\n' '[cell]' "summary = $1" '[uses]' 'links = app' '[deploy]' 'wait = 10ms' >../front/front.cell
}

@test "an application goes back without force, but only by one version" {
	printf '[app]\ncells = links front\n' >../shop.app
	build
	front_write one
	cell deploy ../shop.app
	build -DSTARS -DPING
	front_write two
	cell deploy ../shop.app
	cell call links add '{"id": 1, "stars": 5}'
	run -0 cell rollout undo shop
	[[ $output == *'the undo takes away'*'the field Link.stars is gone'*'Links/Ping is gone'* ]]
	cell call links add '{"id": 2}'
	[ "$(cell db get links/link 1 --json | jq -r .stars)" = 5 ]

	cell rollout undo shop --to 2
	front_write three
	cell deploy ../shop.app
	run -1 cell rollout undo shop --to 1
	[[ $output == *'the field Link.stars is gone'*'add --accept callers' ]]
}

@test "a caller that came later must go back first" {
	build
	cell deploy .
	front_write one
	cell deploy ../front
	build -DSTARS
	cell deploy .
	front_write two
	cell deploy ../front
	run -1 cell rollout undo links
	[[ $output == *'Link.stars is gone'*'front calls links and was deployed later'* ]]
	cell rollout undo front
	cell rollout undo links
}

@test "a field of a job's request stays while a run has a value for it" {
	build -DJOB
	cell deploy .
	build -DJOB -DSTARS
	cell deploy .
	cell jobs run links/fetch --delay 1h '{"id": 1, "stars": 5}'
	run -1 cell rollout undo links
	[[ $output == *'links/fetch has 1 run with a value for stars'*'add --accept runs' ]]
	run -1 cell rollout undo links --accept old-version
	cell rollout undo links --accept runs
}

@test "the command that a rolled back deploy prints shows the place of the crash" {
	build
	cell deploy .
	echo '[[deploy::health_check]] static int probe(struct cell_call *) { int *volatile none = NULL; return *none; }' >>links.c
	libs=${libs#-Wl,--strip-debug} build -g
	run -8 cell deploy .
	advice=${output#*\`}
	is_told() { [[ $(sh -c "${advice%%\`*}") == *"links.c:$(wc -l <links.c)"* ]]; }
	until_so 30 is_told
}

#!/usr/bin/env bats
# A route moves to another cell of an application.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/lib/http"
load "$CELL_TOP/tests/lib/mesh"

setup() {
	skip_if_sanitized
	mesh_up 1
	dir=$BATS_TEST_TMPDIR
	cd "$dir" || return
}
teardown() { mesh_stop; }

# program NAME VARIABLE
program() {
	cat >source.c <<-END
		#include <cell/cell.h>
		[[cell::service("$1")]];
		struct [[cell::message]] ticket { const char *$2; };
		[[cell::handler, http::get("/tickets/{$2}", public = true)]]
		static int show(struct cell_call *, const struct ticket *in, struct ticket *out)
		{
			*out = *in;
			return 0;
		}
	END
	http_build "$1" "$dir/source.c"
}
cells() { printf '[app]\ncells = %s\n' "$*" >help.app; }

@test "a renamed cell with the old one's route is refused at once, and the advice works" {
	program desk id
	program support key
	cells desk
	cell deploy
	url=$(cell http address)

	cells desk support
	run ! cell deploy --plan
	[[ $output == *'choose another path'* ]]
	cells support
	run ! cell deploy --plan
	run ! cell deploy
	[[ $output == *'support needs the route GET /tickets/{key}, which desk has, so nothing was changed'* ]]
	[ "$(http_get /tickets/7 | jq -r .id)" = 7 ]

	sh -c "$(grep -o 'cell forget [^`]*' <<<"$output")"
	cell deploy
	[ "$(http_get /tickets/7 | jq -r .key)" = 7 ]
}

@test "a plan sees the route of a cell that is no part of it" {
	program desk id
	program support key
	cell deploy ./desk
	cells support
	for path in help.app ./support; do
		run ! cell deploy $path --plan
		[[ $output == *'support needs the route GET /tickets/{key}, which desk has'* ]]
	done
	cells desk
	cell deploy --plan
}

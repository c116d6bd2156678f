#!/usr/bin/env bats
# Some engines store no row versions. They must refuse the same writes as the others.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words
# bats file_tags=engines

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/engine"

setup() {
	compile_setup
	node_start
	engine_start
	project_enter "$dir/notes" notes
}

teardown() {
	engine_stop
	node_stop
}

@test "a program writes a row again and again, until another one has written it" {
	sed "$to_engine" >notes.c <<-'C'
		#include <assert.h>
		#include <cell/cell.h>
		#include <stdlib.h>

		struct [[db::table]] note {
			[[db::key]] int64_t id;
			int64_t n;
			[[db::encrypted]] const char *text;
		};

		int main(int argc, char **)
		{
			struct cell_call *call = cell_open("notes");
			struct note note = { .id = 1, .text = "hidden" };

			assert(note_put(call, &note) == 0);
			if (argc > 1)
				return cell_exit(call, 0);
			assert(note_get(call, 1, &note) == 0);
			for (note.n = 1; note.n < 4; note.n++)
				assert(note_update(call, &note) == 0);
			assert(system("./notes other") == 0);
			assert(note_update(call, &note) == CELL_ABORTED);
			return cell_exit(call, 0);
		}
	C
	cellc $flags -o notes notes.c $libs
	./notes
}

#!/usr/bin/env bats
# A source is saved after the compiler has read it, and before its output is written.

load "$CELL_TOP/tests/lib/until"

# The file `editor` runs in the middle of each compilation.
setup() {
	project_enter "$BATS_TEST_TMPDIR/notes" notes
	printf '[cell]\nexec = notes\n' >notes.cell
	printf '#!/bin/sh\necho old\n' >notes.c
	cat >Makefile <<-'END'
		all: notes ; @[ ! -e broken ]
		notes: notes.c ; @cp $< read && echo >>runs && sh editor && install read $@
	END
	echo 'sed -i s/old/new/ notes.c' >editor
}

packs_quietly() { [ -z "$(cell registry bundle --files . 2>&1 >/dev/null)" ]; }

@test "a save during a build gets into the program" {
	cell build --offline
	[ "$(./notes)" = new ]
	packs_quietly
}

@test "after a failed build, the next one takes the save" {
	touch broken
	run -1 cell build --offline
	rm broken
	cell build --offline
	[ "$(./notes)" = new ]
}

@test "a source that keeps changing is named, until a build has all of it" {
	echo 'echo "echo more" >>notes.c' >editor
	run -0 cell -q build --offline
	[[ $output == *'warning: notes.c has changed during the build'* ]]
	run -0 cell registry bundle --files .
	[[ $output == *'warning: notes.c has changed since notes was last built'* ]]
	: >editor
	cell build --offline
	cmp notes notes.c
	packs_quietly
}

@test "a source that each build writes anew is no change" {
	echo 'echo 1 >version.h' >editor
	sh editor
	cell build --offline -- -B
	[ "$(wc -l <runs)" -eq 1 ]
	packs_quietly
}

@test "a save in any other folder is taken, also outside the project" {
	mkdir -p app/deep build ../common
	for source in app/deep/notes.c ../common/notes.c; do
		cp notes.c $source
		echo "notes: $source" >build/notes.d
		printf 'include build/notes.d\nnotes: ; @cp $< read && sh editor && install read $@\n' >Makefile
		echo "sed -i s/old/new/ $source" >editor
		rm -f notes
		cell build --offline
		[ "$(./notes)" = new ]
		packs_quietly
		touch -d '1 minute' $source
		run -0 env -C / cell registry bundle --files "$PWD"
		[[ $output == *"warning: $source has changed since"* ]]
		rm $source
	done
}

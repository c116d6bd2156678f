# Machines with programs of their own. The node of machine I lies in $work/I.
# shellcheck disable=SC2154 # the story sets $work

# programs_install I BUILD: put them on machine I, in the place of those that it has
programs_install() {
	mkdir -p "$work/$1.usr"
	cp -a --remove-destination "$2"/{bin,cells,lib} "$work/$1.usr"
}

# programs_choose: a command runs the program of its node's machine; else that of $CELL_BUILD
programs_choose() {
	mkdir "$work/bin"
	cat >"$work/bin/cell" <<-'SH'
		#!/bin/sh
		usr=${CELL_RUNDIR%/*/*}.usr
		[ -d "$usr" ] || usr=$CELL_BUILD
		exec "$usr/bin/${0##*/}" "$@"
	SH
	chmod +x "$work/bin/cell"
	ln "$work/bin/cell" "$work/bin/cellc"
	ln "$work/bin/cell" "$work/bin/cellcore"
	PATH=$work/bin:$PATH
}

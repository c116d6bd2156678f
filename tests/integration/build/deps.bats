#!/usr/bin/env bats
# Before it compiles, make names what the machine lacks, and refuses a folder that cannot work.

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	unset MAKEFLAGS MAKELEVEL
	make=(make -s -C "$CELL_TOP" O="$PWD/b" SAN= INSTALL_DEPS=no)
	export PKG_CONFIG_PATH=$PWD
}

# version PACKAGE VERSION: pkg-config finds that version of it
version() { sed "s/^Version:.*/Version: $2/" "$(pkg-config --path "$1")" >new && mv new "$1.pc"; }

@test "each library that is missing or too old is named, and nothing is compiled" {
	version jansson 2.13.1
	printf 'Name: x\nDescription: x\nVersion: 2.5.4\nRequires: absent\n' >libseccomp.pc
	printf '#define __GLIBC__ 2\n#define __GLIBC_MINOR__ 31\n' >features.h
	run -2 "${make[@]}" CPPFLAGS="-I$PWD"
	[[ $output == *'jansson 2.13.1 is too old; Cell needs 2.14'* ]]
	[[ $output == *'the library libseccomp is missing; Debian calls it libseccomp-dev'* ]]
	[[ $output == *'glibc 2.31 is too old; Cell needs 2.34'* ]]
	[ "$(grep -c ^check-deps: <<<"$output")" -eq 4 ]
	[ ! -e b/obj ]
}

@test "a cell whose library is too old is not built" {
	version libngtcp2 0.1.0
	run -2 "${make[@]}" left-out
	[[ $output == *'cannot build gateway: it needs libngtcp2 >= 0.12'* ]]
}

@test "a folder with a space in its path is refused at once" {
	mkdir -p 'my work'/{bin,share/cell}
	cp "$CELL_TOP/Makefile" 'my work'
	run -2 make -C 'my work'
	[[ $output == *"cannot build in '$PWD/my work'"* ]]
	cp "$CELL_BUILD/bin/cellc" 'my work/bin'
	touch 'my work/share/cell/cell.mk'
	run -1 'my work/bin/cellc' --makefile
	[[ $output == *'make cannot use a path with a space'* ]]
}

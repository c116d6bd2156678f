#!/usr/bin/env bats
# Cell with the oldest glibc that it supports, and a program that is built with a newer one.
# It needs root and micromamba. ROOTS keeps the toolchains and their builds for the next run.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/until"

setup() {
	roots=${ROOTS:-$CELL_BUILD/distros}
	mkdir -p "$roots"
	unset MAKEFLAGS MAKELEVEL
	export CELL_TELEMETRY_HTTP=off
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	cell -q down --force || true
	rm -rf "$dir"
}

# old_toolchain: $old/cc is gcc 11 with glibc 2.34, as in RHEL 9. Other libraries are Debian's.
old_toolchain() {
	old=$roots/glibc-2.34
	sysroot=$old/conda/x86_64-conda-linux-gnu/sysroot
	[ ! -e "$old/cc" ] || return 0
	rm -rf "$old"
	micromamba create -y -q -p "$old/conda" -c conda-forge sysroot_linux-64=2.34 gcc_impl_linux-64=11
	mkdir -p "$old/usr/lib"
	cp -Rs /usr/include "$old/usr"
	cp -Rs /usr/lib/x86_64-linux-gnu "$old/usr/lib"
	dpkg -L libc6 libc6-dev linux-libc-dev | sed 's,^/lib/,/usr&,' | while read -r file; do
		[ ! -L "$old$file" ] || rm "$old$file"
	done
	cat >"$old/cc" <<-E
		#!/bin/sh
		exec $old/conda/bin/x86_64-conda-linux-gnu-gcc "\$@" -L$old/usr/lib/x86_64-linux-gnu \\
			-idirafter $old/usr/include -idirafter $old/usr/include/x86_64-linux-gnu
	E
	chmod +x "$old/cc"
}

@test "a node is built with glibc 2.34, and runs the greeter on it" {
	old_toolchain
	b=$old/build
	make -s -C "$CELL_TOP" O="$b" CC="$old/cc" CFLAGS=-Og INSTALL_DEPS=no \
		"$b"/bin/{cellcore,cell-sandbox,cell,cell-greeter} "$b"/cells/greeter/greeter{,.cell}
	node_folder glibc
	on_old=(bwrap --dev-bind / /)
	for file in ld-linux-x86-64.so.2 libc.so.6 libm.so.6; do
		on_old+=(--ro-bind "$sysroot/lib64/$file" "/usr/lib/x86_64-linux-gnu/$file")
	done
	"${on_old[@]}" "$b/bin/cellcore" 3>&- &
	until_so 60 cell ps
	[ "$("${on_old[@]}" "$b/bin/cell" greeter Ada)" = 'Hello, Ada!' ]
	core=$(cat "$CELL_RUNDIR/cellcore.pid")
	for pid in "$core" "$(cell ps | awk '$2 == "greeter" { print $4 }')"; do
		grep -aq 'release version 2\.34' "/proc/$pid/root/usr/lib/x86_64-linux-gnu/libc.so.6"
	done
	cmp "/proc/$pid/exe" "$b/cells/greeter/greeter"
}

in_new() { sh "$CELL_TOP/scripts/container.sh" run "$new" "$@"; }

# new_toolchain: $new is a Debian 13, with our cellc and its own build of libcell in /src/build
new_toolchain() {
	new=$roots/trixie
	[ -e "$new" ] || sh "$CELL_TOP/scripts/container.sh" create "$new" trixie
	in_new apt-get install -q gcc libc6-dev make pkgconf libev-dev libprotobuf-c-dev libsodium-dev \
		libjansson-dev liblmdb-dev libxxhash-dev libclang1-19 protobuf-compiler protobuf-c-compiler \
		libprotoc-dev
	mkdir -p "$new/src/build/bin" "$new/src/tests"
	cp -a "$CELL_TOP"/{Makefile,cells,clients,core,proto,scripts} "$new/src"
	touch "$new/src/tests/rules.mk"
	in_new make -s -C /src INSTALL_DEPS=no CFLAGS=-Og build/lib/libcell{,-main,-static}.a \
		build/include/cell build/share/cell/cell.mk build/lib/cell/cxx/cc1plus
	cp "$CELL_BUILD/bin/cellc" "$new/src/build/bin"
}

# new_build: build the project there, from the answers in its .cell
new_build() {
	cp -R .cell Makefile bank.c bank.cell "$new/bank"
	in_new env PATH=/src/build/bin:/usr/bin CELLC_FLAGS=--frozen make -C /bank
	cp "$new/bank/build/bank" build/bank
}

@test "a program of Debian 13 is refused here, and the line that the refusal names mends that" {
	new_toolchain
	rm -rf "$new/bank"
	mkdir "$new/bank"
	node_folder trixie
	project_enter "$dir/bank" bank
	# shellcheck disable=SC2016 # for make
	echo 'include $(shell cellc --makefile)' >Makefile
	printf '[cell]\nexec = build/bank\n[uses]\ncelldb = app macro\n' >bank.cell
	cat >bank.c <<-'C'
		#include <gnu/libc-version.h>
		struct [[db::table, cell::message]] account { [[db::key]] const char *owner; const char *glibc; };
		[[cell::service("bank")]];
		[[cell::handler]] static int add(struct cell_call *call, const struct account *in, struct account *out)
		{
			int err = account_put(call, &(struct account){ in->owner, gnu_get_libc_version() });

			return err ? err : account_get(call, in->owner, out);
		}
	C
	cell build program 3>&-
	new_build
	run ! cell deploy .
	echo "$output"
	[[ $output == *"needs libc.so.6 with GLIBC_2.38"*"a system like this node's"* ]]
	grep -om1 'STATIC_LINK = yes' <<<"$output" >>Makefile
	new_build
	cell deploy .
	[ "$(cell call bank add '{"owner": "ada"}' | jq -r .glibc)" = 2.41 ]
}

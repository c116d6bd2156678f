#!/usr/bin/env bats
# STATIC_LINK of cell-make(7). tests/real/distros.bats has a real newer glibc.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/until"

setup() {
	skip_if_sanitized
	unset CC MAKEFLAGS MAKELEVEL
	node_folder static
	export CELL_TELEMETRY_HTTP=off
	project_enter "$dir/names" names
	# shellcheck disable=SC2016 # for make
	printf 'include $(shell cellc --makefile)\nSTATIC_LINK = yes\n' >Makefile
	printf '[cell]\nexec = build/names\n[sandbox]\nnetwork = host\n' >names.cell
	cat >names.c <<-'C'
		#include <cell/cell.h>
		#include <netdb.h>
		#include <pwd.h>
		#include <unistd.h>
		[[cell::service("names")]];
		struct [[cell::message]] found { bool host; bool user; };
		[[cell::handler]] static int find(struct cell_call *, struct found *out)
		{
			struct addrinfo *all;
			out->host = getaddrinfo("localhost", NULL, NULL, &all) == 0;
			out->user = getpwuid(getuid());
			return 0;
		}
		[[cell::handler]] static int stumble(struct cell_call *)
		{
			return *(volatile int *)8;
		}
	C
}

teardown() {
	[ -n "${dir:-}" ] || return 0
	cell -q down --force || true
	rm -rf "$dir"
}

logged() { cell logs names | grep "$1"; }

@test "a static cell finds hosts and users, and its crash report names the line" {
	cell build CFLAGS='-O0 -g'
	run -1 grep NEEDED <(readelf -d build/names)
	[ "$(cell call names find '{}' | jq '.host and .user')" = true ]
	run ! cell call names stumble '{}'
	until_so 20 logged 'stumble.*names\.c:16'
}

@test "it loads no module that nsswitch.conf names" {
	unshare --mount true 2>/dev/null || skip "no mount namespaces: for root only"
	printf '#include <pwd.h>\nint main(void) { return !getpwnam("root"); }\n' >names.c
	make program
	echo 'passwd: module [UNAVAIL=return] files' >nsswitch.conf
	unshare --mount sh -c 'mount --bind nsswitch.conf /etc/nsswitch.conf && build/names'
}

@test "a call that loads a library does not link, and a wrong value is refused" {
	cat >names.c <<-'C'
		#include <dlfcn.h>
		#include <iconv.h>
		int main(void) { return dlopen("libz.so.1", RTLD_NOW) && iconv_open("UTF-8", "KOI8-R"); }
	C
	run -2 make program
	[[ $output == *'names.o'*'a static program cannot call dlopen'* ]]
	[[ $output == *'a static program cannot call iconv_open'* ]]
	cellc --with-cell -c names.c
	run -1 cellc --with-cell -static -o other names.o
	[[ $output == *'a static program cannot call dlopen'* ]]
	make program STATIC_LINK=no
	run -2 make program STATIC_LINK=true
	[[ $output == *'STATIC_LINK = true: use yes or no'* ]]
}

#!/usr/bin/env bats
# scripts/install-deps.sh on a new machine. Stand-ins for apt install nothing.

bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir bin
	cat >bin/apt-get <<-SH
		#!/bin/sh
		printf '%s\n' "\$@" >"$PWD/\$1"
	SH
	cat >bin/apt-cache <<-SH
		#!/bin/sh
		[ -e "$PWD/update" ] || exit 0
		if grep -qx "\$2" "$PWD/lacking"; then echo '  Candidate: (none)'; else echo '  Candidate: 1.0'; fi
	SH
	printf '#!/bin/sh\nexit 1\n' >bin/dpkg-query
	printf '#!/bin/sh\nexec "$@"\n' >bin/sudo
	chmod +x bin/*
	PATH=$PWD/bin:$PATH
}

# installed_without PACKAGE...: what it installs of llhttp and curl, if apt lacks these
installed_without() {
	printf '%s\n' "$@" >lacking
	rm -f update install
	sh "$CELL_TOP/scripts/install-deps.sh" run >&2
	grep -E 'llhttp|curl' install | xargs
}

@test "the package lists decide, once apt has fetched them" {
	[ "$(installed_without)" = 'libcurl3t64-gnutls libcurl4-openssl-dev libllhttp-dev' ]
	[ "$(installed_without libllhttp-dev)" = 'libcurl3t64-gnutls libcurl4-openssl-dev node-llhttp' ]
	[ "$(installed_without libllhttp-dev libcurl3t64-gnutls)" = 'libcurl4-gnutls-dev node-llhttp' ]
}

@test "a missing or old toolchain is named with the version to get, and apt is not asked for it" {
	printf '#!/bin/sh\necho go1.24.4\n' >bin/go
	printf '#!/bin/sh\necho rustc 1.99.0\n' >bin/rustc
	printf '#!/bin/sh\nexit 127\n' >bin/javac
	printf '#!/bin/sh\nprintf "\\033[0m3.8.7"\n' >bin/mvn
	chmod +x bin/*
	touch lacking
	run -1 sh "$CELL_TOP/scripts/install-deps.sh" check-bft
	[[ $output == *'needs Go 1.27 or later, and PATH has 1.24.4;'* && ! -e install ]]
	run -1 sh "$CELL_TOP/scripts/install-deps.sh" -n bench
	[[ $output == *'Rust 1.100 '*1.99.0*'JDK 25 '*none*'Maven 3.10 '*3.8.7* ]]
	run -1 grep -E '^(golang|rustc|default-jdk|maven)' <<<"$output"
}

@test "a set has an optional package only where it exists" {
	touch update lacking
	sh "$CELL_TOP/scripts/install-deps.sh" -l bench | grep -x h2o
	echo h2o >lacking
	run -0 sh "$CELL_TOP/scripts/install-deps.sh" -l bench
	[[ $output != *h2o* ]]
}

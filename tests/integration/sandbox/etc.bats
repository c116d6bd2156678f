#!/usr/bin/env bats
# A running cell sees changes in /etc. The node has a mount namespace with an /etc of its own.
# shellcheck disable=SC2154 # the helpers set $dir

load "$CELL_TOP/tests/lib/node"

setup() {
	unshare --mount true 2>/dev/null || skip "no mount namespaces: for root only"
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p etc/ssl/certs
	cp /etc/{passwd,group,ld.so.cache} etc
	echo first | tee etc/{hosts,resolv.conf,ssl/certs/ca-certificates.crt} >/dev/null
	mkdir -p etc/ca-certificates/extracted etc/pki/{tls/certs,ca-trust/extracted/pem}
	printf '#!/bin/sh\nmount --bind %s /etc && exec "$@"\n' "$PWD/etc" >apart
	if [[ $BATS_TEST_DESCRIPTION == "with landlock"* ]]; then
		cell-sandbox --check --landlock >/dev/null 2>&1 || skip "no Landlock here"
		export CELL_SANDBOX=landlock
	fi
	NODE_IN="unshare --mount sh $PWD/apart" node_start
	mkdir "$dir/reader"
	printf '[cell]\nexec = %s\n[sandbox]\nnetwork = host\nread-only = /etc/hosts\n' \
		"$CELL_BUILD/cells/greeter/greeter" >"$dir/reader/reader.cell"
	cell -q run "$dir/reader"
	pid=$(node_pids reader)
}

teardown() { [ -z "${dir:-}" ] || node_stop; }

# inside COMMAND...: run it with the cell's files and user
inside() { nsenter -t "$pid" --mount --root --setuid "$(stat -c %u "/proc/$pid")" "$@"; }
sees() { until_so 20 prints "$2" inside cat "/etc/$1"; }

replace() {
	echo "$2" >"$1.new"
	mv "$1.new" "$1"
}

@test "files that are replaced, or written in place" {
	for file in hosts resolv.conf ssl/certs/ca-certificates.crt; do
		sees $file first
		replace etc/$file second
		sees $file second
		echo third >etc/$file
		sees $file third
	done
	cell -q upgrade
	replace etc/hosts '127.0.0.9 moved.test'
	until_so 20 inside getent -s files hosts moved.test
}

@test "links, and a target whose folder comes later" {
	ln -s "$PWD/run/resolve/stub.conf" etc/middle
	ln -sf middle etc/resolv.conf
	until_so 20 inside test ! -e /etc/resolv.conf
	mkdir -p run/resolve
	for text in second third; do
		replace run/resolve/stub.conf $text
		sees resolv.conf $text
	done
}

@test "a CA bundle that is a link, as on Arch and Fedora" {
	arch=ca-certificates/extracted/tls-ca-bundle.pem
	fedora=pki/ca-trust/extracted/pem/tls-ca-bundle.pem
	ln -sf ../../$arch etc/ssl/certs/ca-certificates.crt
	ln -s /etc/$fedora etc/pki/tls/certs/ca-bundle.crt
	for text in second third; do
		replace etc/$arch "Arch $text"
		sees ssl/certs/ca-certificates.crt "Arch $text"
		replace etc/$fedora "Fedora $text"
		sees pki/tls/certs/ca-bundle.crt "Fedora $text"
	done
}

@test "with landlock, health names a cell that has lost a replaced file" {
	echo second >etc/hosts
	cell health
	replace etc/hosts third
	run -8 cell health
	[[ $output == *'/etc/hosts was replaced'*'cell retire reader'* ]]
	cell -q upgrade
	run -8 cell health
	[[ $output == *'/etc/hosts was replaced'* ]]
	cell -q retire reader
	cell -q run reader
	cell health
}

@test "health fails while a file cannot be copied" {
	truncate -s 65M etc/resolv.conf
	run -8 cell health
	[[ $output == *'cannot copy /etc/resolv.conf'* ]]
	replace etc/hosts second
	sees hosts second
	replace etc/resolv.conf second
	cell health
}

@test "a mount over a file, and its end" {
	core=$(cat "$CELL_RUNDIR/cellcore.pid")
	echo second >other
	nsenter -t "$core" --mount mount --bind "$PWD/other" /etc/resolv.conf
	sees resolv.conf second
	echo third >other
	sees resolv.conf third
	nsenter -t "$core" --mount umount /etc/resolv.conf
	sees resolv.conf first
}

@test "a deleted copy comes back, and a deleted folder fails health" {
	rm "$CELL_RUNDIR/etc-copies/hosts"
	sees hosts first
	rm -r "$CELL_RUNDIR/etc-copies"
	run -8 cell health
	[[ $output == *'run: cell retire reader'* ]]
	grep -o 'cell retire .*' <<<"$output" | sh -e
	cell -q run reader
	pid=$(node_pids reader)
	sees hosts first
	cell health
}

#!/usr/bin/env bats
# Packages in a project: cell.package, cell.lock and cell.vendor.

load "$CELL_TOP/tests/lib/json"
load "$CELL_TOP/tests/lib/registry"

publish() { package_new "$@" && package_publish "$1" --index "${INDEX:-public}"; }

locked() { awk '$1 == "package" || $1 == "version" { print $2 }' cell.lock | tr -d '\r' | xargs; }

setup_file() {
	registry_start "$BATS_FILE_TMPDIR/work"
	export CELL_RUNDIR=$REGISTRY/none
	index_new public
	become alice public
	cell registry trust add -q alice "$(key_file alice)"
	publish json 1.0.0
	publish json 1.1.0
	publish web 1.0.0 'json = 1.0.0'
	mkdir -p app/src
	printf '# mine\r\n' >app/cell.package
	cd .. && mv work fresh
}

# The index has absolute addresses, so each test gets its copy at the same place.
setup() {
	rm -rf "$REGISTRY"
	cp -a "$BATS_FILE_TMPDIR/fresh" "$REGISTRY"
	cd "$REGISTRY/app" || return
}

@test "install, update and remove edit the project's two files" {
	run -0 env -C src cell registry install web json@1.0.0
	[[ ${lines[0]} == *"in the project $PWD" ]]
	[ "$(locked)" = 'json 1.0.0 web 1.0.0' ]
	cell registry list --global --json | json_says '. == {project: null, packages: []}'
	cell registry why --json json | json_says '[.chains[].through] == [[], ["web 1.0.0"]]'

	cell registry update --json | json_says '[.changes[] | .name, .from, .to] == ["json", "1.0.0", "1.1.0"]'
	printf '%s\r\n' '# mine' '' '[dependencies]' 'web = 1.0.0' 'json = 1.1.0' | cmp - cell.package
	cell registry install json@1.0.0
	cell registry remove json
	[ "$(locked)" = 'json 1.0.0 web 1.0.0' ]
	run -7 cell registry remove json

	cell registry install --locked
	echo 'json = 1.1.0' >>cell.package
	run -7 cell registry install --locked
	: >cell.package
	run -7 cell registry install --locked
	cell registry install
	[ "$(locked)" = '' ]

	run -2 cell registry install -- --upload-pack=x
	run -2 cell registry install json@1
	run -3 cell registry install json@1.5.0
	run -3 cell registry update json
}

@test "a conflict or a circle is shown as chains, and changes nothing" {
	publish json 2.0.0
	run -7 cell registry install web json
	[[ $output == *$'project -> web 1.0.0 -> json 1.0.0\n  project -> json 2.0.0\n'*'not compatible'* ]]
	publish web 1.1.0 'json = 1.1.0'
	run -7 cell registry install web json@1.0.0
	[[ $output == *'project -> web 1.1.0 -> json 1.1.0'* ]]

	# No release is in a circle on its own.
	publish yaml 1.0.0
	publish yaml 1.1.0 'web = 1.0.0'
	publish web 1.2.0 'yaml = 1.0.0'
	run -1 cell registry install web yaml
	[[ $output == *'project -> web 1.2.0 -> yaml 1.1.0 -> web 1.0.0'*'dependency cycle'* ]]

	index_new company
	become alice company
	INDEX=company publish json 1.9.0
	run -7 cell registry install web@1.0.0
	[ "$(<cell.package)" = $'# mine\r' ]
	[ ! -e cell.lock ]
	cell registry install --index company json
	cell registry install web@1.0.0
	[ "$(locked)" = 'json 1.9.0 web 1.0.0' ]
}

@test "a yanked release stays where it is locked, with a warning" {
	cell registry install web
	cell registry yank --reason 'it leaks' json 1.0.0
	rm -rf ~/.cache
	run -0 cell registry install --locked
	[[ $output == *'warning: json 1.0.0 is yanked: it leaks'* ]]
	rm cell.lock
	run -3 cell registry install json@1.0.0
	run -4 cell registry install --offline
	cell registry install --offline --lock-only
	[ "$(locked)" = 'json 1.1.0 web 1.0.0' ]
}

@test "vendored sources are verified, and need no cache or index" {
	cell registry install web
	cell registry vendor
	cell registry update
	[ "$(echo cell.vendor/*)" = 'cell.vendor/json@1.1.0 cell.vendor/web@1.0.0' ]
	touch cell.vendor/json@1.1.0/tree/extra.c
	run -1 cell registry install
	[[ $output == *'json 1.1.0 differ from the signed tree'* ]]
	mkdir cell.vendor/json@1.1.0/tree/all
	run -5 cell registry install
	[[ $output == *'empty folder'* ]]
	cell registry vendor

	git init -q . && git add -A && git commit -qm app
	git clone -q -c core.autocrlf=true . ../clone
	rm -rf ../indexes ../packages
	cd ../clone
	become bob
	run -5 cell registry install --locked </dev/null
	cell registry trust add -q alice "$(key_file alice)"
	cell registry install --locked
	cell registry verify --offline
	[ -z "$(git status --porcelain)" ]
}

@test "the index must list a locked release, whatever other indexes do" {
	index_new other
	(become bob other; INDEX=other publish json 1.0.7; cell registry install --lock-only json)
	cell registry trust add -q bob "$(key_file bob)"
	run -5 cell registry install --locked
	sed -i 's/^index other/index public/' cell.lock
	run -5 cell registry install --locked --offline
	become alice other
	rm -rf ../indexes/other ~/.cache
	run -5 cell registry install --locked
	[[ $output == *'public does not list the json 1.0.7'* ]]

	# An index that fails its check is not passed over.
	git -C ../indexes/public update-ref refs/heads/main main~
	rm -rf ~/.cache
	run ! cell registry install --locked
	[[ ${lines[-1]} == *"install: index 'public': "* ]]
}

@test "a changed lock, cache or tag is noticed" {
	cell registry install web
	cp cell.lock good
	sed '/^needs/d' good >cell.lock
	run -5 cell registry install
	[[ $output == *'web 1.0.0: its signed cell.package has another'* ]]
	sed "s/^tag .*/tag sha256:$(printf %064d 0)/" good >cell.lock
	run -5 cell registry install
	run -5 cell registry update
	sed 's/^cell-package-lock 1/cell-package-lock 2/' good >cell.lock
	run -1 cell registry install
	[[ $output == *'cell.lock has format 2'* ]]
	cp good cell.lock

	sed -i s/MIT/BSD/ ~/.cache/cell/sources/web@*/tree/cell.package
	run -1 cell registry install --offline
	cell registry install
	cell registry verify --offline

	git -C ../packages/json update-ref refs/tags/v1.0.0 refs/tags/v1.1.0
	run -5 cell registry verify
	[[ $output == *'web 1.0.0: ok'*'failed: json 1.0.0' ]]

	# Version 1 of the format. No index lists this sample.
	become bob
	cp "$CELL_TOP/tests/fuzz/corpus/package_lock_fuzz/version-1" cell.lock
	printf '[dependencies]\nweather = 1.0.0\n' >cell.package
	cell registry list --json | json_says '[.packages[] | .version, .direct] == ["1.2.0", false, "1.0.0", true]'
}

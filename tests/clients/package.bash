# Helpers for LANGUAGE/package.bats, which uses Cell as it is installed:
#
#	load "$CELL_TOP/tests/clients/package"
#	setup() { package_setup; }
#	teardown() { package_teardown; }
#
# `make check-packages` installs Cell once, into the temporary folder $CELL_PREFIX.

load "$CELL_TOP/tests/lib/node"

# package_setup: put the installed Cell in PATH in place of the build, start a node, and enter an
# empty folder. $runtimes is the folder of the installed runtimes.
package_setup() {
	: "${CELL_PREFIX:?run this file with make check-packages}"
	PATH=$CELL_PREFIX/bin:$(tr : '\n' <<<"$PATH" | grep -vF "$CELL_BUILD/" | paste -sd:)
	runtimes=$CELL_PREFIX/share/cell/clients
	export XDG_DATA_HOME=$BATS_TEST_TMPDIR/data
	node_start
	mkdir "$dir/work"
	cd "$dir/work"
}

package_teardown() {
	cd /
	# Go makes its module cache read-only.
	[ -z "${dir:-}" ] || chmod -R u+w "$dir"
	node_stop
}

# package_repository FOLDER: print the file:// URL of a new git repository with FOLDER's contents.
# With $CELL_PREFIX/share/cell, runtimes are in clients/LANGUAGE, as in Cell's own repository.
package_repository() {
	local repository
	repository=$(mktemp -d "$dir/XXXXXX.git") &&
		cp -R "$1/." "$repository" &&
		git -C "$repository" init -q -b main &&
		git -C "$repository" add . &&
		git -C "$repository" -c user.name=test -c user.email=test@example.com commit -qm test &&
		echo "file://$repository"
}

# package_released NAME: publish the project in this folder, install it as a user, and call it.
# HOME stays, because the toolchains are found from there.
package_released() {
	export XDG_CONFIG_HOME=$dir/config XDG_CACHE_HOME=$dir/cache
	export GIT_{AUTHOR,COMMITTER}_{NAME=test,EMAIL=test@example.com}
	ssh-keygen -q -t ed25519 -N '' -f "$dir/key"
	cell registry index add --create local "$dir/index"
	cell registry trust add me "$dir/key.pub"
	cell registry init
	git add .
	git commit -qm release
	cell registry publish --key "$dir/key"
	cell registry install --global "$1"
	cell call "$1" echo '{"text": "ab", "count": 2}' | grep abab
}

# package_bundled NAME ARGUMENT...: bundle it, move this folder away, and call the bundle's cell
package_bundled() {
	local hash folder=$PWD
	hash=$(cell registry bundle "${@:2}")
	cd ..
	mv "$folder" "$folder.gone"
	cell call registry fetch "{\"hash\": \"$hash\"}" >/dev/null
	cell -q retire "$1"
	cell run "$CELL_STATEDIR/registry/bundles/${hash#sha256:}"
	cell call "$1" echo '{"text": "abab", "count": 1}' | grep -i abab
}

# package_example PAGE N: print the Nth literal display of an installed page, such as cell-go.7
package_example() {
	local text
	text=$(awk -v n="$2" '/^\.Ed/ { on = 0 } on; /^\.Bd -literal/ { on = ++seen == n }' \
		"$CELL_PREFIX/share/man/man${1##*.}/$1")
	[ -n "$text" ] || { echo "$1 has no example $2" >&2; return 1; }
	sed -e 's/\\&//g; s/\\-/-/g; s/\\(dq/"/g; s/\\(ga/`/g' -e "s/\\\\(aq/'/g" -e 's/\\e/\\/g' <<<"$text"
}

# Users, indexes and packages for stories about `cell registry`:
#
#	load "$CELL_TOP/tests/lib/registry"
#
#	registry_start
#	index_new public
#	become alice public
#	package_new json 1.0.0 'utf8 = 1.2.0'
#	package_publish json
#	become carol public

load "$CELL_TOP/tests/lib/story"

# registry_start [FOLDER]: work in FOLDER, which is $REGISTRY, apart from the real user's files
registry_start() {
	export REGISTRY=${1:-$BATS_TEST_TMPDIR} GIT_CONFIG_NOSYSTEM=1
	unset XDG_CONFIG_HOME XDG_CACHE_HOME XDG_DATA_HOME SSH_AUTH_SOCK GIT_CONFIG_GLOBAL
	export HOME=$REGISTRY/home
	mkdir -p "$REGISTRY"/{home,indexes,packages}
	cd "$REGISTRY" || return
}

# index_new NAME: an empty index in $REGISTRY/indexes/NAME
index_new() { git init -q --bare --template= -b main "$REGISTRY/indexes/$1"; }

# become USER [INDEX...]: go on as USER, who gets a home and a key at first use; add the indexes
become() {
	local index
	export HOME=$REGISTRY/home/$1
	if [ ! -d "$HOME" ]; then
		mkdir -p "$HOME/.ssh"
		ssh-keygen -q -t ed25519 -N '' -C "$1" -f "$HOME/.ssh/id_ed25519"
		printf '[user]\nname = %s\nemail = %s@example.org\n' "$1" "$1" >"$HOME/.gitconfig"
		# Else each commit, fetch and push starts one more git, which finds nothing to do.
		printf '[maintenance]\nauto = false\n[receive]\nautogc = false\n' >>"$HOME/.gitconfig"
	fi
	for index in "${@:2}"; do
		cell registry index add -q "$index" "$REGISTRY/indexes/$index" || return
	done
}

# key_file USER, key_of USER, fingerprint_of USER: the .pub file, ed25519:HEX and SHA256:…
key_file() { echo "$REGISTRY/home/$1/.ssh/id_ed25519.pub"; }
key_of() { echo "ed25519:$(cut -d' ' -f2 "$(key_file "$1")" | base64 -d | od -An -v -j19 -tx1 | tr -d ' \n')"; }
fingerprint_of() { ssh-keygen -lf "$(key_file "$1")" | cut -d' ' -f2; }

# package_new NAME VERSION [LINE...]: write cell.package in the repository $REGISTRY/packages/NAME.
# The lines follow [dependencies], and may begin other sections. Call it again for a new version.
package_new() {
	local folder=$REGISTRY/packages/$1
	[ -d "$folder/.git" ] || git init -q --template= -b main "$folder"
	printf '%s\n' '[package]' "name = $1" "version = $2" "summary = The $1 package" \
		'license = MIT' '[dependencies]' "${@:3}" >"$folder/cell.package"
}

# package_commit NAME: commit all of its files
package_commit() {
	git -C "$REGISTRY/packages/$1" add -A &&
		git -C "$REGISTRY/packages/$1" commit -q --allow-empty -m change
}

# package_publish NAME [OPTION...]: commit and publish it. With several indexes, give --index.
package_publish() {
	package_commit "$1" && cell registry publish -q "${@:2}" "$REGISTRY/packages/$1"
}

# release_agrees NAME VERSION USER: git and ssh-keygen accept the release as signed by USER
release_agrees() {
	local git=(git -C "$REGISTRY/packages/$1") at=$REGISTRY/agrees-$1
	echo "$3 $(<"$(key_file "$3")")" >"$at.signers"
	"${git[@]}" fsck --strict --no-dangling &&
		"${git[@]}" -c gpg.ssh.allowedSignersFile="$at.signers" verify-tag "v$2" &&
		"${git[@]}" cat-file tag "v$2" >"$at.tag" &&
		sed -n '/^-----BEGIN SSH/,$p' "$at.tag" >"$at.sig" &&
		sed '/^-----BEGIN SSH/,$d' "$at.tag" |
		ssh-keygen -Y verify -n git -f "$at.signers" -I "$3" -s "$at.sig"
}

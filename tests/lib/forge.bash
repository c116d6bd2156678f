# Tags and indexes written by hand after cell-index(5), for stories about what readers refuse.
# Load tests/lib/registry first. The current user signs.

# refuses STATUS TEXT ARGUMENT...: `cell registry` exits with STATUS and says TEXT
refuses() {
	local said status=0
	said=$(cell registry "${@:3}" 2>&1 </dev/null) || status=$?
	echo "$status: $said"
	[[ $status = "$1" && $said = *"$2"* ]]
}

# sha256: the hash of stdin
sha256() { echo "sha256:$(sha256sum | cut -c-64)"; }

# signed NAMESPACE LINE...: the lines, and their signature
signed() {
	printf '%s\n' "${@:2}"
	printf '%s\n' "${@:2}" | ssh-keygen -q -Y sign -n "$1" -f ~/.ssh/id_ed25519
}

# forge_tag REPOSITORY TAG PACKAGE VERSION TREE-HASH [COMMIT]: let git sign a release
forge_tag() {
	printf 'Release %s %s\n\ncell-release 1\npackage %s\nversion %s\ntree %s\n' "$3" "$4" "$3" "$4" "$5" |
		git -C "$1" -c gpg.format=ssh tag -u ~/.ssh/id_ed25519 -f -F - "$2" "${6:-HEAD}"
}

# index_edit NAME: clone the index to ./edit. index_push: make ./edit the index, by force.
index_edit() {
	rm -rf edit
	git clone -q --template= "$REGISTRY/indexes/$1" edit 2>/dev/null
}
index_push() {
	git -C edit add -A && git -C edit commit -q --allow-empty -m edit && git -C edit push -qf origin HEAD:main
}

# log_head: the last hash of the log in ./edit
log_head() { sed -n 's/^hash //p' edit/log/000000 | tail -1; }

# forge_entry LINE...: sign the statement, and append it to the log in ./edit
forge_entry() {
	local entry hash
	mkdir -p edit/log && touch edit/log/000000
	echo 'cell-index 1' >edit/cell.index
	entry=$(signed cell-index "$@" && echo "signer $(key_of "${HOME##*/}")")
	hash=$(echo "$(log_head)$entry" | sha256)
	printf '%s\nhash %s\n\n' "$entry" "$hash" >>edit/log/000000
}

# forge_package NAME ADDRESS TREE-HASH TAG-HASH: add a package with version 1.0.0 to ./edit
forge_package() {
	local key release=('version 1.0.0' "tree $3" "tag $4") time="time $EPOCHSECONDS"
	key=$(key_of "${HOME##*/}")
	forge_entry 'action release' "package $1" "$time" "address $2" "${release[@]}"
	mkdir -p "edit/packages/${1:0:2}"
	printf '%s\n' "package $1" "address $2" "head $(log_head)" "key $key" '' "${release[@]}" \
		"signer $key" "$time" >"edit/packages/${1:0:2}/$1"
}

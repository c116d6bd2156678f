#!/usr/bin/env bats
# cell registry: tags and trees that a user's install refuses.

load "$CELL_TOP/tests/lib/registry"
load "$CELL_TOP/tests/lib/forge"

setup() {
	registry_start
	index_new public
	become alice public
	cell registry trust add -q alice "$(key_file alice)"
	echo '[dependencies]' >cell.package
}

repo() { git -C packages/json "$@"; }

@test "a tag that is not the published one is refused, with the cause" {
	package_new json 0.9.0 && package_publish json
	package_new json 1.0.0 && package_publish json
	good=$(repo rev-parse v1.0.0)
	hash=$(repo cat-file tag v1.0.0 | sed -n 's/^tree //p')
	become bob public
	package_new yaml 1.0.0 && package_publish yaml

	# Both are trusted, and Bob has a package of his own.
	for user in bob stranger; do
		(become $user && forge_tag packages/json v1.0.0 json 1.0.0 "$hash")
		become alice
		cell registry trust add $user "$(key_file $user)"
		refuses 5 "signed by the wrong key: $(fingerprint_of $user)" install json
	done
	repo tag -f v1.0.0
	refuses 5 'the tag is not signed' install json
	repo tag -f -m 'no signature' v1.0.0
	refuses 5 'the tag is not signed' install json
	repo tag -f v1.0.0 "$(repo cat-file tag "$good" | sed 's/^tagger alice/tagger eve/' | repo mktag)"
	refuses 5 'bad signature' install json

	repo tag -f v1.0.0 v0.9.0
	release_agrees json 1.0.0 alice
	refuses 5 "renamed: it was signed as 'v0.9.0'" install json
	forge_tag packages/json v1.0.0 toml 1.0.0 "$hash"
	refuses 5 "another package, 'toml'" install json
	forge_tag packages/json v1.0.0 json 0.9.0 "$hash"
	refuses 5 'another version, 0.9.0' install json
	forge_tag packages/json v1.0.0 json 1.0.0 "$(echo | sha256)" HEAD^
	refuses 5 'moved to other files' install json
	GIT_COMMITTER_DATE=2020-06-01T00:00:00Z forge_tag packages/json v1.0.0 json 1.0.0 "$hash"
	refuses 5 'signed again' install json
	repo tag -d v1.0.0 && repo branch v1.0.0
	refuses 3 'has no refs/tags/v1.0.0' install json

	[ ! -e cell.lock ]
	repo tag v1.0.0 "$good"
	cell registry install json
}

@test "a retired key's releases stay good, until it expires before them" {
	package_new json 1.0.0 && package_publish json
	(become bob public)
	cell registry key add json "$(key_file bob)"
	cell registry key retire json "$(key_file alice)"
	cell registry install json
	(become bob && cell registry key add json "$(key_file alice)" --expires 2021-01-01)
	refuses 5 'expired' verify
	rm -rf cell.lock ~/.cache
	refuses 5 'expired' install json
}

@test "a repository with SHA-256 ids moves, and its files arrive as committed" {
	git init -q --template= --object-format=sha256 packages/json
	git init -q --template= --object-format=sha256 --bare moved
	package_new json 1.0.0
	(cd packages/json && mkdir a && printf '$Id$\n' >a/text && printf '\0\n' >binary && touch empty &&
		chmod +x binary && ln -s ../binary a/link && echo 'text ident eol=crlf' >.gitattributes)
	package_publish json
	release_agrees json 1.0.0 alice
	cell registry publish packages/json --address moved
	rm -rf packages/json/.git
	cell registry install json
	fetched=$(dirname "$(find ~ -name binary -executable)")
	diff -r --no-dereference packages/json "$fetched"
}

blob() { repo hash-object -w --stdin; }

# bad_tree NAME ENTRY...: release the tree of these "MODE TYPE ID<tab>NAME" as the package NAME
bad_tree() {
	local commit hash=sha256:$ZEROS
	commit=$(repo commit-tree -m bad "$(printf '%b\n' "${@:2}" | repo mktree)")
	forge_tag packages/json v1.0.0 "$1" 1.0.0 "$hash" "$commit"
	cp -r packages/json "packages/$1"
	forge_package "$1" "$PWD/packages/$1" "$hash" "$(repo cat-file tag v1.0.0 | sha256)"
}

@test "a signed tree that breaks a rule is refused, with the cause" {
	printf -v ZEROS %064d 0
	package_new json 1.0.0
	index_edit public
	file="100644 blob $(echo text | blob)"
	folder="040000 tree $(printf '%s\tescaped\n' "$file" | repo mktree)"
	bad_tree up "$folder\t.."
	bad_tree dotgit "$folder\t.Git"
	bad_tree absolute "120000 blob $(printf %s "$PWD" | blob)\tlink"
	bad_tree cases "$file\tMakefile" "$file\tmakefile"
	bad_tree module "160000 commit 1${ZEROS:0:39}\tvendor"
	bad_tree huge "100644 blob $(head -c 17M /dev/zero | blob)\tdata"
	bad_tree other "$file\tescaped"
	index_push

	refuses 5 "the path '..' leaves its folder" install up
	refuses 5 "'.Git' has the name of git's own folder" install dotgit
	refuses 5 "the link 'link' is absolute" install absolute
	refuses 5 "'Makefile' and 'makefile' differ only in case" install cases
	refuses 5 "'vendor' is a submodule" install module
	refuses 5 "'data' is too large" install huge
	refuses 5 'do not match the signed tree hash' install other
	[ -z "$(find . -name escaped)" ]
}

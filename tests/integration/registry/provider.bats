#!/usr/bin/env bats
# cellc takes answers from a provider of a package only if the user trusts its key.

load "$CELL_TOP/tests/lib/compile"
load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/registry"

setup() {
	registry_start
	become alice
	become carol
	key=$(key_of alice)
	node_start
	project_enter "$dir/project"
	echo 'struct [[alpha::add]] account { int id; };' >x.c
}

teardown() {
	node_stop
}

# provider NAME [KEY [ANSWERS]]: run a provider, as if a package of KEY had brought it. Its
# program describes the namespace ANSWERS, and always says that it is local.
provider() {
	[ -z "${2:-}" ] || echo "$2" >"$dir/$1.cell.signer"
	printf '%s\n' '[cell]' "exec = $(command -v macro_provider) ${3:-$1}" '[sandbox]' 'state = no' \
		'[macros]' "namespace = $1" >"$dir/$1.cell"
	cell -q run "$dir/$1.cell"
}

key_shown() { cell macro list --json | jq -r --arg cell "$1" '.[] | select(.cell == $cell).key'; }

@test "a signed provider answers only while its key is trusted" {
	provider alpha "$key"
	[ "$(key_shown alpha)" = "$key" ]
	run -1 cellc -c x.c
	[[ $output == *"x.c:1:10: error: alpha:: is provided by cell 'alpha': you do not trust its key $key"* ]]
	advice=$(sed -n 's/.*to trust it: //p' <<<"$output")
	run ! cell macro trust alpha
	[[ $output == *"$advice" ]]
	[ ! -e .cell/alpha.schema.lock ]
	$advice
	cellc -c x.c
	grep -q "^cell alpha $key " .cell/alpha.schema.lock
	cellc --cellc-verbose -c x.c 2>&1 | grep 'found in the cache$'

	cell registry trust remove "$key"
	run -1 cellc -c x.c
	[[ $output == *"you do not trust its key"* ]]
	# The answers in .cell are the project's own files.
	cellc --offline -c x.c
	# It does not become local when its files cannot be read.
	rm "$dir"/alpha.cell*
	[ "$(key_shown alpha)" = "$key" ]
}

@test "a local provider needs no trust list, and an unused stranger has no say" {
	provider alpha
	cell macro info --json alpha >before
	provider aaa "$key" alpha
	cell macro info --json alpha | cmp - before
	mkdir -p "$HOME/.config/cell"
	echo damaged >"$HOME/.config/cell/trust"
	cellc -c x.c
	grep -q '^cell alpha local ' .cell/alpha.schema.lock
}

@test "a cell with a damaged record of its signer does not start" {
	run ! provider alpha local
	[[ $output == *"alpha.cell.signer holds no key"* ]]
}

@test "a project moves from a local provider to its published release" {
	skip_if_sanitized
	index_new public
	become alice public
	source=$REGISTRY/packages/shout
	cell -q new --provider shout "$source"
	cell registry init "$source"
	package_publish shout

	become carol public
	make -s -C "$source"
	cell run "$source"
	cp "$source/test/use.c" x.c
	export CPATH=$source/build/include:$CELL_BUILD/include:$CELL_BUILD/gen
	cellc -c x.c
	grep -q '^cell shout local ' .cell/shout.schema.lock

	cell registry trust add alice "$key"
	cell forget shout
	cell registry install --global shout
	cell run shout
	run -1 cellc -c x.c
	[[ $output == *"with key $key, but this project trusts 'shout' with key local"* ]]
	cell macro trust shout
	cellc -c x.c
	grep -q "^cell shout $key " .cell/shout.schema.lock

	cell registry trust remove alice
	run -1 cellc -c x.c
	[[ $output == *"you do not trust its key $key"* ]]
}

#!/usr/bin/env bats
# The trust list, and the question at a key's first use.

load "$CELL_TOP/tests/lib/registry"

setup() {
	registry_start
	become alice
	become carol
	list=$HOME/.config/cell/trust
	mkdir -p "${list%/*}"
}

trust() { cell registry trust "$@"; }
names() { trust list --json | jq -r 'map(.name) | join(",")'; }

@test "each spelling adds and removes the same key" {
	for key in "$(key_file alice)" "$(<"$(key_file alice)")" "$(key_of alice)"; do
		trust add alice "$key"
	done
	[ "$(trust list --json | jq -r '.[] | .key + .fingerprint')" = "$(key_of alice)$(fingerprint_of alice)" ]
	trust add me "$(key_file carol)"
	for which in alice "$(key_of alice)" "$(fingerprint_of alice)" "$(<"$(key_file alice)")"; do
		trust add alice "$(key_file alice)"
		echo "$(key_of alice) the same key" >>"$list"
		trust remove "$which"
		[ "$(names)" = me ]
	done
	run -3 trust remove alice
}

@test "add may be left out, but a wrong word for remove adds nothing" {
	for word in remov rm add; do
		run -2 trust "$word" "$(key_file alice)"
	done
	[ ! -e "$list" ]
	trust ada "$(key_file alice)"
	[ "$(names)" = ada ]
	trust quoted "$(<"$(key_file alice)")"
	[ "$(names)" = quoted ]
	# shellcheck disable=SC2046 # three words
	trust bare $(<"$(key_file alice)")
	[ "$(names)" = bare ]
}

@test "wrong keys and names are refused with the cause" {
	run -2 trust add me "$HOME/.ssh/id_ed25519"
	[[ $output == *"private key"* ]]
	run -2 trust add alice "$(fingerprint_of alice)"
	[[ $output == *"this is a fingerprint"* ]]
	cat "$(key_file alice)" "$(key_file carol)" >two.pub
	run -2 trust add alice two.pub
	[[ $output == *"two.pub: expected one line"* ]]
	for name in '' $'\xff' $'alice\n'"$(key_of carol)"; do
		run -2 trust add "$name" "$(key_file alice)"
	done
	[ ! -e "$list" ]
}

@test "a list of version 1 is read, also as Windows saves it, and keeps its comments" {
	sed 's/$/\r/' "$CELL_TOP/tests/formats/trust-1" | iconv -f UTF-8 -t UTF-16 >"$list"
	trust add alice "$(key_file alice)"
	[ "$(names)" = "Zoë at work,alice" ]
	trust remove alice
	cmp "$list" "$CELL_TOP/tests/formats/trust-1"
}

@test "a list of a later version is left alone" {
	echo 'cell-trust 2' >"$list"
	run -2 trust add alice "$(key_file alice)"
	[[ $output == *"$list:1:1: "* ]]
	[ "$(<"$list")" = 'cell-trust 2' ]
}

@test "commands that add at once lose no key" {
	seq -f 'ed25519:%064g' 12 | xargs -n1 -P12 cell registry trust add -q many
	[ "$(trust list --json | jq length)" -eq 12 ]
	trust remove many
	[ "$(trust list --json)" = '[]' ]
}

# answer TEXT [EARLY]: install json on a terminal. Type EARLY at once, and TEXT at the question.
answer() {
	/usr/bin/python3 -S - "$1" "${2:-}" <<-'PY'
		import os, subprocess, sys
		keyboard, terminal = os.openpty()
		os.write(keyboard, sys.argv[2].encode())
		command = ["cell", "registry", "install", "json"]
		child = subprocess.Popen(command, stdin=terminal, stderr=terminal)
		os.close(terminal)
		shown = b""
		while not shown.endswith(b"? "):
		    shown += os.read(keyboard, 4096)
		print(shown.decode())
		os.write(keyboard, sys.argv[1].encode())
		sys.exit(child.wait())
	PY
}

@test "a key's first use shows its fingerprint, and asks only on a terminal" {
	export CELL_RUNDIR=$REGISTRY/no-node
	index_new public
	become alice public
	package_new json 1.0.0
	package_publish json
	become carol public

	run ! cell registry install json <<<yes
	[[ $output == *"$(fingerprint_of alice)"*"cell registry trust add NAME $(key_of alice)" ]]
	denied=$status
	for text in $'no\n' $'\n' $'\4' "$(fingerprint_of carol)"$'\n'; do
		run "-$denied" answer "$text" $'yes\n'
		[[ $output == *"json 1.0.0"*"$(fingerprint_of alice)"* ]]
	done
	[ ! -e "$list" ]
	[ "$(cell registry list --json | jq -c .packages)" = '[]' ]

	for text in yes "$(fingerprint_of alice)"; do
		answer "$text"$'\n'
		[ "$(names)" = "signer of json 1.0.0" ]
		trust add me "$(key_file carol)"
		run -0 trust remove me
		[[ $output != *json* ]]
		run -0 trust remove "$(key_of alice)"
		[[ $output == *"json 1.0.0 has this signer and is still installed"* ]]
		cell registry remove json
	done
}

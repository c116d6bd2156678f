#!/usr/bin/env bats
# Rented storage: mesh 2 has a little cheap space, and mesh 3 more.
# shellcheck disable=SC2154 # mesh.bash sets them

load buyers

setup() {
	buyers_start 3
	build 1 . attic
	mesh_on 2 cell market rent-out --space 1M --price 1
	mesh_on 3 cell market rent-out --space 1G --price 2
	until_so 60 prints 2 count_sellers storage
}
teardown() { mesh_stop; }

attic() { mesh_on 1 ./attic "$@"; }
objects() { mesh_on "$1" cell blob list market/rented --json | jq -r '.objects[].name'; }
used() { mesh_on "$1" cell market storage --json | jq .used_bytes; }

@test "an object is sealed, paid by size and time, and checked when it is read" {
	local small large name
	small=$(attic put 86400 <<<a-marker-in-the-attic)
	[ "$(attic get "$small")" = a-marker-in-the-attic ]
	[ "$(used 2) $(used 3) $(bought)" = "4096 0 1" ]
	run -1 grep -rl -D skip a-marker-in-the-attic "${home[2]}"

	head -c 8M /dev/urandom >file
	large=$(attic put $((3 * 86400)) <file)
	[ "$(bought)" -eq $((1 + 8 * 3 * 2)) ]
	run ! attic put $((60 * 86400)) <file
	[[ $output == *"credits, and the whole budget is 100"* ]]
	run ! attic put 60 < <(cat file file)
	[[ $output == *"at most 8388608 bytes"* ]]
	until_so 30 market_agrees 1 3

	mesh_on 3 cell market rent-out --space 0
	mesh_down 3
	run -4 attic get "$large"
	mesh_again 3
	until_so 60 prints 2 count_sellers storage
	attic get "$large" | cmp - file

	run ! attic get "${small%?}"
	[[ $output == *"the lease is cut short"* ]]
	name=$(objects 2)
	head -c 38 file >other
	mesh_on 2 cell blob put market/rented "$name" other
	run ! attic get "$small"
	[[ $output == *"mesh m2 has lost or changed the object"* ]]
	mesh_on 2 cell blob delete market/rented "$name"
	run ! attic get "$small"
	[ "$(score 2 wrong)" -eq 2 ]
	run -4 attic put 60 </dev/null
	[[ $output == *"cell market forgive m2"* ]]
	mesh_on 1 cell market forgive m2
	attic get "$(attic put 600 </dev/null)"
}

@test "the seller deletes an object when its time ends, also after a crash" {
	local brief lasting
	lasting=$(attic put 3600 <<<lasting)
	brief=$(attic put 8 <<<brief)
	mesh_kill 2
	mesh_again 2
	until_so 60 prints 4096 used 2
	[ "$(objects 2 | wc -l)" -eq 1 ]
	run ! attic get "$brief"
	[[ $output == *"the lease has ended"* ]]
	until_so 60 prints lasting attic get "$lasting"
}

#!/usr/bin/env bats
# Documents that belong to a person: collab-macros(7), cell-security(1).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/integration/auth/club"
load clients

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { mesh_stop; }

declare_as() { cell call collab Declare "{\"program\": \"talks\", \"name\": \"deck\", \"subject\": \"$1\"}"; }
names() { cell collab --json | jq -r '.documents[].name' | xargs; }
marked() { grep -rlF -D skip quokka "$@"; }

@test "no file has her documents, a forget removes them, and no restore brings them back" {
	mesh_up 1
	put 7/early "$(typed 1 0 early)"
	declare_as customer
	put 7 "$(typed 1 0 quokka)"
	put 7/notes "$(typed 1 0 quokka)"
	put 70 "$(typed 1 0 other)"
	refuses 'belong to talks/customer' declare_as buyer
	cell -q retire collab
	[ "$(text_of 7/notes)" = quokka ]
	[ "$(cell security export --json talks/customer:7 | jq -r '.records[].values.content.t // empty' | xargs)" = 'quokka early quokka' ]
	cell -q backup node.tar
	run -1 marked "${home[1]}" node.tar

	attend ada 7/notes
	run -0 cell security forget --yes talks/customer:7
	[[ $output =~ 'documents talks/deck'\ +'3  removed' ]]
	[ "$(names)" = talks/deck/70 ]
	until_so 60 grep NOT_FOUND ada.end
	# A browser that was offline comes back.
	refuses forgotten visit 7/notes "$(update "$(typed 1 0 quokka)")"
	[ "$(names)" = talks/deck/70 ]
	cell health

	cell -q backup later.tar
	mesh_kill 1
	rm -r "${home[1]}/state"
	cell restore --same-node node.tar
	mesh_again 1
	for id in 7/early 7/notes; do run -3 cell collab show talks/deck/$id; done
	until_so 60 prints talks/deck/70 names
	[ "$(text_of 70)" = other ]
}

@test "an id must show where its subject ends" {
	mesh_up 1
	put 7-notes "$(typed 1 0 early)"
	refuses talks/deck/7-notes declare_as customer
	cell collab remove talks/deck/7-notes
	declare_as customer
	for id in 7-notes 007 ada; do
		refuses 'such as 7/notes' visit $id "$(update "$(typed 1 0 a)")"
	done
	for id in 0 0198c0de-7a11-7000-8000-00000000002a ada/notes; do
		put $id "$(typed 1 0 a)"
	done
	[ "$(names | wc -w)" = 3 ]
	cell health
}

@test "a forget names the documents whose ids only begin like its own" {
	mesh_up 1
	declare_as customer
	for id in 7/x 7-notes/x 70/x; do put $id "$(typed 1 0 a)"; done
	run -0 cell security forget --yes talks/customer:7
	advice=$(sed -n 's|.*talks/deck/7-notes/x.*run: ||p' <<<"$output")
	[[ $output != *70/x* ]]
	eval "${advice:?} --yes"
	[ "$(names)" = talks/deck/70/x ]
}

@test "a forget names such a document once, also with two servers" {
	servers_new 1 2
	until_so 60 declare_as customer
	for id in 7/x 7-notes/x; do until_so 60 mesh_on 2 put $id "$(typed 1 0 a)"; done
	run -0 cell security forget --yes talks/customer:7
	[ "$(grep -c 'talks/deck/7-notes/x' <<<"$output")" = 1 ]
}

@test "the sweep of another server does not take a document from a slow forget's count" {
	servers_new 1 2
	until_so 60 declare_as customer
	until_so 60 mesh_on 2 put 7 "$(typed 1 0 a)"
	mesh_on 2 cell -q run security
	slow=$(cell ps | awk '$2 == "collab" { print $4 }')
	kill -STOP "$slow"
	cell call security Forget '{"subject": "talks/customer:7"}' >report 3>&- &
	sweep_waits() { [[ $(mesh_on 2 cell logs security) == *sweep_waits* ]]; }
	until_so 60 sweep_waits || { kill -CONT "$slow"; false; }
	kill -CONT "$slow"
	wait $!
	[ "$(jq -r '.places[] | select(.place == "documents talks/deck").count' report)" = 1 ]
}

@test "a sealed document has a lower limit" {
	large() {
		{ unhex <<<"010101002301016D016B$(number "$2")" && head -c $(($2 + 1)) /dev/zero; } |
			cell collab import "talks/deck/$1" -
	}
	mesh_up 1
	declare_as customer
	large 7 5242000
	refuses 'limit 5242880' large 8 5243000
	cell health
}

@test "a program declares the subject when it starts" {
	skip_if_sanitized
	mesh_up 1
	cat >talks.c <<-'E'
		#include <cell/collab.h>
		[[cell::service("talks")]];
		struct [[collab::live("deck", public = true, subject = "auth/user")]] deck {
			[[collab::text]] const char *t;
		};
	E
	dir=${home[1]} MANIFEST='[uses]\ncollab = app' http_build talks "$PWD/talks.c"
	cell -q run "${home[1]}/talks"
	put ada/diary "$(typed 1 0 quokka)"
	cell security forget --yes auth/user:ada
	[ -z "$(names)" ]
}

@test "a stored sealed document is read" {
	mesh_up 1
	for name in keys backup; do
		gunzip <"$CELL_TOP/tests/formats/erasure-collab-sealed-1/$name.gz" >$name
	done
	cell security restore keys
	cell db -q restore backup
	[ "$(text_of 7/notes)" = quokka ]
	cell security forget --yes talks/customer:7
	[ -z "$(names)" ]
}

@test "an export has a text with a NUL" {
	mesh_up 1
	declare_as customer
	put 7 01010100040101740378007900
	[ "$(cell security export --json talks/customer:7 | jq -c '.records[].values.content // empty')" = '{"t":"x\u0000y"}' ]
}

@test "an export keeps two keys apart that differ only in a NUL" {
	mesh_up 1
	declare_as customer
	put 7 010201002801016D026B00017D012801016D046BEFBFBD017D0200
	[ "$(cell security export --json talks/customer:7 | jq -c '.records[].values.content.m // empty | [.[]] | sort')" = '[1,2]' ]
}

#!/usr/bin/env bats
# Documents on one node: cell-collab(1), cell-collab(8).
# shellcheck disable=SC2154 # the helpers set them

load "$CELL_TOP/tests/integration/resilience/cells"
load clients

setup() {
	node_start
	cd "$BATS_TEST_TMPDIR" || return
}
teardown() { node_stop; }

@test "clients share edits and presence, and a reader changes nothing" {
	WRITES=false attend ada a "$(present 7 1 '{"n":1}')" "$(update "$(typed 7 0 no)")"
	heard ada ^0200
	visit a "$(present 1 4 '{}')" "$(update "$(typed 1 0 hello)")"
	heard visitor "$(present 7 1 '{"n":1}')"
	until_so 60 heard ada "$(update "$(typed 1 0 hello)")"
	until_so 60 heard ada "$(present 1 4 null)"
	node_kill collab celldb
	until_so 60 prints hello text_of a
	visit a "$ALL"
	heard visitor "$(difference "$(typed 1 0 hello)")"
	run ! heard visitor ^01
}

@test "an update that comes early is dropped, and its sender is asked for the rest" {
	attend ada a "$(difference "$(typed 1 0 a)")" "$(update "$(typed 1 2 c)")"
	until_so 60 heard ada '^000003010101$'
	visit a "$(update "$(typed 1 1 b)")"
	[ "$(text_of a)" = ab ]
	cell retire collab
	until_so 60 grep UNAVAILABLE ada.end
}

@test "a broken update changes nothing, and spares its neighbours" {
	attend ada a "$(update "$(typed 1 0 a)")"
	# yrs takes the first block of this one, and then finds that a text is no parent.
	half=0102020004010174015804000100015900
	for message in 0002 "$(update FFFFFF)" 000001FF "$(update $half)" "$(update $half)"; do
		run ! visit a "$message"
		[[ $output == *INVALID_ARGUMENT* ]]
	done
	[[ $output == *'refused before'* ]]
	run ! visit a "$(update "$(typed 1 1 b)")" "$(update "$(typed 1 2 c)")" "$(difference $half)"
	[ "$(text_of a)" = abc ]
	run ! heard ada 0158
	[ ! -s ada.end ]
}

@test "the command moves and removes documents, and names mistakes" {
	cell collab
	run -3 cell collab show talks/deck/a
	[[ $(cell db tables 2>&1) != *cell_collab* ]]
	put a "$(typed 1 0 hello)"
	put a 010202002801016D016B017D050801016C0278770000
	cell collab export talks/deck/a a.yjs
	cell collab import talks/deck/b/c a.yjs
	[ "$(cell collab show talks/deck/b/c)" = '{"l":[true,""],"m":{"k":5},"t":"hello"}' ]
	run ! cell collab show a
	[[ $output == *PROGRAM/KIND/ID* ]]
	run ! cell collab import talks/deck/d - <<<'{"t": "hello"}'
	[[ $output == *'no Yjs update'* ]]
	run ! put d "$(typed 1 5 late)"
	[[ $output == *'needs earlier ones'* ]]

	attend ada a
	cell collab remove talks/deck/a
	until_so 60 grep 'was removed' ada.end
	[ "$(cell collab --json | jq -r '.documents[].name')" = talks/deck/b/c ]
	[ "$(cell db count collab/cell_collab_records)" = 1 ]
	cell health
}

@test "a snapshot replaces a long log" {
	put a "$(typed 1 0 a)"
	put a "$(typed 1 1 b)"
	[ "$(listed a records)" = 2 ]
	put a "$(typed 1 2 "$(letters 70000)")"
	put a "$(typed 1 70002 c)"
	[ "$(cell db count collab/cell_collab_records)" = 2 ]
	cell retire collab
	[ "$(text_of a)" = "ab$(letters 70000)c" ]
}

@test "documents of format 1 are read" {
	gunzip <"$CELL_TOP/tests/formats/collab-1.gz" >backup
	cell db -q restore backup
	put a "$(typed 1 5 '!')"
	[ "$(text_of a)" = 'hello!' ]
}

@test "values that yrs has stored are read" {
	gunzip <"$CELL_TOP/tests/formats/collab-1-values.gz" >backup
	cell db -q restore backup
	[ "$(cell collab show talks/deck/a)" = '{"e":[{"n":0.5}],"l":[{"a":1},null,-7],"m":{"big":1152921504606846977,"bytes":[1,2],"doc":{"guid":"g","shouldLoad":true,"encoding":1,"gc":true,"autoLoad":true},"real":9007199254740992},"t":"hello","x":["<p></p>"]}' ]
}

@test "stored values that yrs cannot read come back in their own bytes" {
	gunzip <"$CELL_TOP/tests/formats/collab-1-originals.gz" >backup
	cell db -q restore backup
	# Yjs wrote this: formats with half an emoji and 1e19, a hook, and {z: -0, a: 5n}.
	local update=01070100060101740571756F746508225C756438336422860100016E14313030303030303030
	update+=30303030303030303030308401010568656C6C6F8601060571756F7465046E756C6C860107016E04
	update+=6E756C6C2701016D04686F6F6B0501680801016C017602017A7D4001617A000000000000000500
	[ "$(cell collab export talks/deck/a - | hex)" = "$update" ]
}

@test "a NUL in a key does not hide the list around it" {
	put a 010101000801016C0276010100787D0700
	[ "$(cell collab show talks/deck/a)" = '{"l":[{"$yjs":"hex 7601010078"},7]}' ]
}

@test "show has the roots whose names hold a NUL" {
	# The map "m\0x" has k = 7, and the text "t\0" is "hi".
	put a 010201002801036D0078016B017D07040102740002686900
	cell collab show talks/deck/a | jq -e '. == {"m\ufffd0000x": {"k": 7}, "t\ufffd0000": "hi"}'
	# Another text has the name that stands for "t\0".
	put a 0101020004010874EFBFBD30303030016F00
	cell collab show talks/deck/a | jq -e '."t\ufffd0000" == "hi" and ."t\ufffdfffd0000" == "o"'
	# The same for two keys of the map "m".
	put b 010201002801016D026300017D012801016D0863EFBFBD30303030017D0200
	cell collab show talks/deck/b | jq -e '.m == {"c\ufffd0000": 1, "c\ufffdfffd0000": 2}'
	# Beside such a key, a text keeps its NUL.
	put c 010301002801016D026300017D012701016D016B02040001010361006200
	cell collab show talks/deck/c | jq -e '.m.k == "a\u0000b"'
}

@test "show prints the clients' values, and marks those that JSON cannot say" {
	# undefined, NaN, -0, 1e19, -70, {z: 1, a: 2}, and then a subdocument with options
	local values=7F7C7FC000007D407B43E158E460913D007DC6017602017A7D0101617D02
	put a "010201000801016C06${values}89010501677601046D6574617D0700"
	[ "$(cell collab show talks/deck/a)" = '{"l":[{"$yjs":"undefined"},{"$yjs":"NaN"},-0.0,1e+19,-70,{"z":1,"a":2},{"guid":"g","meta":7}]}' ]
	# <p n="1e19">
	put b 010201000701017803017028000100016E017B43E158E460913D0000
	[ "$(cell collab show talks/deck/b | jq -r '.x[0]')" = '<p n="1e19"></p>' ]
}

#!/usr/bin/env bats
# The messages of a buyer and a seller: their fields must match, and none may be personal.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load buyers
load stall

setup() { buyers_start 2; }
teardown() { mesh_stop; }

# widens FOLDER [FLAG]: build a buyer, and run it
widens() { build 1 "$1" shapes "${@:2}" && mesh_on 1 "$1/shapes"; }

@test "a seller refuses a buyer whose members or enums differ, but may have more" {
	build 1 seller shapes -DSELLER
	mesh_on 2 cell -q run ./seller/shapes.cell
	until_so 60 prints 1 count_sellers shapes
	run ! widens swapped '-DSIDES=int32_t height, width'
	[[ $output == *"the offer has no Box.height = 4 (int32)"* ]]
	run ! widens real '-DSIDES=double width'
	[[ $output == *"the offer has no Box.width = 4 (double)"* ]]
	run ! widens feet -DUNITS=UNIT_FOOT,UNIT_METER
	[[ $output == *"the offer has no Unit."*"FOOT = 0"* ]]
	[ "$(widens older '-DSIDES=int32_t width') $(bought)" = "42 1" ]
}

# buys_with FOLDER [TYPE]: as a program in another language, with the stall.proto there
buys_with() {
	protoc -I "$1" -I "$CELL_TOP/proto" --include_imports -o set "$1/stall.proto"
	mesh_on 1 cell call market Buy '{"policy": {"program": "story", "name": "sums", "budget": 99},
		"method": "'"$twice"'", "input": "CBU=", "schema": "'"$(base64 -w0 set)"'",
		"inputType": "cell.stall.v1.'"${2:-Number}"'", "outputType": "cell.stall.v1.Number"}'
}

@test "personal data in a .proto file is neither bought nor sold" {
	stall_open 2 5
	cp -r "${home[2]}/stall" own
	buys_with own | grep CCo=
	run ! mesh_on 1 cell call market Buy '{"method": "'"$twice"'", "input": "CBU="}'
	[[ $output == *"a purchase needs schema"* ]]
	run ! buys_with own Numeral
	[[ $output == *"the schema has no type 'cell.stall.v1.Numeral'"* ]]

	sed -i 's/^import.*/& import "security_marks.proto";/
		s/n = 1;/& string email = 2 [(cell.security.pii) = {}];/' own/stall.proto
	run ! buys_with own
	[[ $output == *"request.email has personal data"* ]]
	protoc -I own -I "$CELL_TOP/proto" --cell_out=own own/stall.proto
	cc $flags -I own -o own/stall "$BATS_TEST_DIRNAME/stall.c" own/stall.cell.c $libs
	run ! mesh_on 1 cell run ./own/stall.cell
	[[ $output == *"request.email has personal data"* ]]
}

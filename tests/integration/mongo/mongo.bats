#!/usr/bin/env bats
# The cell mongo without a server. The stories with one are in tests/real.

load "$CELL_TOP/tests/lib/node"
load "$CELL_TOP/tests/lib/until"

setup() { node_start; }
teardown() { node_stop; }

health_says() { [[ $(cell health 2>&1) == *"$1"* ]]; }

@test "missing or wrong settings get advice, and no message shows a password" {
	local conf=$CELL_STATEDIR/mongo.shipped/mongo.conf

	run -0 cell mongo
	[[ $output == *'mongo.shipped/mongo.conf'* ]]
	cell health
	echo 'uri = mongodb://ada:sesame@%2Fstate%2Fnone.sock/shop' >"$conf"
	chmod 644 "$conf"
	until_so 60 health_says 'chmod 600'
	[[ $(cell mongo) != *sesame* ]]
	printf '\xef\xbb\xbf%s\r\n' 'uri = mongodb://%2Fstate%2Fnone.sock/shop?serverSelectionTimeoutMS=50' >"$conf"
	until_so 60 health_says 'no primary in reach'
	rm "$conf"
	until_so 60 cell health
}

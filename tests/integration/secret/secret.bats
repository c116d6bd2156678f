#!/usr/bin/env bats
# Secrets on one node: cell-secret(1), secret-macros(7).
# shellcheck disable=SC2154 # the helpers set them

load shop

setup_file() { shop_build; }
teardown_file() { node_stop; }

setup() {
	skip_if_sanitized
	node_start "log = log"
}

teardown() {
	load_stop
	[ -z "${spy:-}" ] || kill "$spy"
	node_stop
}

shop_start() {
	cell -q secret set stripe-key --cell shop <<<"$1"
	cell -q run "$shop"
}

@test "the build wants the manifest's lines, --fix writes them, and a missing secret is a warning" {
	grep -F "reads secret 'stripe-key', which shop.cell does not list" "$shop.unlisted"
	grep -x 'secret = app macro' "$shop"
	grep -x 'secrets = stripe-key' "$shop"
	grep 'shop.c:.*warning: .*run: cell secret set stripe-key' "$shop.log"
}

@test "a value on the command line is refused, and not shown" {
	local words
	for words in 'key MARKER' 'key --MARKER' 'key=MARKER' 'key --value=MARKER' 'key --cell MARKER'; do
		# shellcheck disable=SC2086 # words
		run -2 cell secret set $words <<<value
		[[ $output != *MARKER* ]]
	done
	run -2 cell secret set key </dev/null
	run -2 cell secret set key < <(head -c 65537 /dev/zero)
	[ "$(cell secret --json | jq '.secrets | length')" = 0 ]
}

@test "grant and revoke take --cell, an unknown cell gets a note, and get is explained" {
	run -0 cell secret set key --cell greter <<<value
	[[ $output == *"knows no cell greter"* ]]
	run -0 cell secret grant key --cell greeter pinger
	[[ $output != *"knows no cell"* ]]
	cell secret revoke key --cell greter
	[ "$(cell secret --json | jq -c '.secrets[0].cells | sort')" = '["greeter","pinger"]' ]
	run -2 cell secret get key
	[[ $output == *"no command prints a value"* ]]
}

@test "a missing or refused secret stops the start, and the advice of cell health mends it" {
	run ! cell run "$shop"
	[[ $output == *"no secret stripe-key"* ]]
	run -8 cell health secret
	advice_follow "$output" <<<one
	cell health secret
	cell -q run "$shop"
	[ "$(shop_key)" = one ]

	run -3 cell secret revoke stripe-key shpo
	cell secret revoke stripe-key shop
	run ! cell call shop key
	run -8 cell health secret
	advice_follow "$output"
	cell health secret
	[ "$(shop_key)" = one ]

	cell secret set other --cell shop <<<two
	run -5 shop_asks other
	run -8 cell health secret
	[[ $output == *'add "secrets = other" under [sandbox] of shop.cell'* ]]
	mkdir "$CELL_RUNDIR/shop.cell.d"
	printf '[sandbox]\nsecrets = other\n' >"$CELL_RUNDIR/shop.cell.d/more.conf"
	shop_asks other
	cell health secret
}

@test "a secret is rotated under load, also across a kill, and is in no file, log or spy" {
	shop_start MARKER-0
	cell spy secret >"$dir/spied" 2>&1 3>&- &
	spy=$!
	until_so 10 eval "cell secret >/dev/null && grep -q list '$dir/spied'"
	load_begin
	for i in 1 2 3; do
		cell -q secret set stripe-key <<<"MARKER-$i"
		load_sees "MARKER-$i"
	done
	shop_asks stripe-key
	until_so 10 grep -q ' get .*(secret)' "$dir/spied"
	kill "$spy"
	spy=
	node_kill secret
	until_so 10 cell -q secret set stripe-key <<<MARKER-4
	load_sees MARKER-4
	load_end
	[ "$(cell ps | awk '$2 == "shop"' | wc -l)" = 1 ]
	[ "$(<"/proc/$(node_pids shop)/coredump_filter")" = 00000000 ]
	[ "$(<"/proc/$(node_pids secret)/coredump_filter")" = 00000000 ]
	cell secret --json >"$dir/listed"
	is_nowhere MARKER "$dir" "${shop%/*}"
	is_nowhere "$(printf MARKER | base64)" "$dir"
}

@test "one line loses its line end, and all else is kept" {
	shop_start one
	[ "$(shop_asks stripe-key | jq .text)" = '"one"' ]
	printf 'a\nb\n' | cell secret set stripe-key
	[ "$(shop_asks stripe-key | jq .text)" = '"a\nb\n"' ]
	cell secret set stripe-key --raw <<<one
	[ "$(shop_asks stripe-key | jq .text)" = '"one\n"' ]
	printf 'a\0b' | cell secret set stripe-key
	until_so 10 eval 'cell call shop key 2>&1 | grep -q "is not text"'
}

@test "files of format 1 open with their master key, and only with it" {
	local state=$CELL_STATEDIR/secret
	cell -q secret
	cell -q retire secret
	cp "$CELL_TOP/tests/formats"/secret-1/*.sealed "$state"
	rm "$state/_settings.sealed"
	run -0 cell secret
	[[ $output == *"the master key does not open stripe-key.sealed"* ]]
	run -8 cell health secret
	cell -q retire secret
	cp "$CELL_TOP/tests/formats"/secret-1/*.sealed "$state"
	printf '%032d' 1 >"$state/master.key"
	cell -q run "$shop"
	[ "$(shop_key)" = old ]
	[ "$(cell secret --json | jq -r '.senders[]')" = node2 ]
	cell -q retire secret
	rm "$state/master.key"
	run ! cell run secret
	[[ $output == *"master.key is missing; restore it"* ]]
	[ "$(shop_key)" = old ]
}

@test "a master key that is lost shows at once, and a wrong one changes no file" {
	local key=$CELL_STATEDIR/secret/master.key
	cell -q secret set one <<<1
	cell -q secret set two <<<2
	mv "$key" "$dir/key"
	run -8 cell health secret
	[[ $output == *"master.key is lost or changed"* ]]
	(umask 077 && printf '%032d' 1 >"$key")
	run -8 cell health secret
	cell -q retire secret
	run ! cell secret set one <<<3
	[[ $output == *"the master key opens no file"* ]]
	mv "$dir/key" "$key"
	cell run secret
	cell health secret
}

@test "text loses its byte-order mark, UTF-16 is refused, and blanks are reported" {
	shop_start $'\xef\xbb\xbfone\r'
	[ "$(shop_key)" = one ]
	run -2 cell secret set key < <(printf '\xff\xfea\0\n\0')
	[[ $output == *UTF-16* ]]
	cell secret set key --raw < <(printf '\xff\xfea\0\n\0')
	run -0 cell secret set key <<<$'one\n'
	[[ $output == *"ends with a blank or a line end"* ]]
	run -0 cell secret set key <<<$'one\ntwo'
	[[ $output != *blank* ]]
}

@test "systemd's credentials give a value and the master key" {
	local folder=$BATS_TEST_TMPDIR/credentials
	node_stop
	mkdir -m 700 "$folder"
	echo MARKER >"$folder/stripe.key"
	head -c 32 /dev/urandom >"$folder/cell-secret-key"
	echo >"$folder/blank"
	CREDENTIALS_DIRECTORY=$folder node_start
	run ! cell secret set stripe-key --systemd blank
	[[ $output == *"credential blank is empty"* ]]
	run ! cell secret set stripe-key --systemd stripe
	[[ $output == *LoadCredential=stripe:FILE* ]]
	cell secret set stripe-key --systemd stripe.key --cell shop
	cell -q retire secret
	cell -q run "$shop"
	[ "$(shop_key)" = MARKER ]
	[ ! -e "$CELL_STATEDIR/secret/master.key" ]
	is_nowhere MARKER "$dir"
}

@test "a program with a main of its own does not start without its secret either" {
	mkdir "$CELL_RUNDIR/greeter.cell.d"
	printf '[uses]\nsecret = app\n[sandbox]\nsecrets = key\n' >"$CELL_RUNDIR/greeter.cell.d/key.conf"
	run ! cell run greeter
	[[ $output == *"run: cell secret set key --cell greeter"* ]]
	cell secret set key --cell greeter <<<one
	cell run greeter
}

@test "a cell in Python does not start without its secret, and reads it" {
	mkdir -m 755 "$dir/py"
	cd "$dir/py"
	cp -r "$CELL_TOP/clients/python/src/cell" "$BATS_TEST_DIRNAME/main.py" .
	cell -q generate secret --language python --output secret_cell.py
	cell -q generate greeter --language python --output greeter.py
	sed -n '/^from secret_cell/,/^\.Ed/{/^\.Ed/!p}' "$CELL_TOP/man/secret-macros.7" >key.py
	printf '[cell]\nlanguage = python\nexec = /usr/bin/python3 main.py\n[uses]\nsecret = app\n' >py.cell
	printf '[sandbox]\nfiles = .\nsecrets = stripe-key\n' >>py.cell
	run ! cell run ./py.cell
	[[ $output == *"cell secret set stripe-key --cell py"* ]]
	cell secret set stripe-key --cell py <<<one
	cell -q run ./py.cell
	cell call py greet '{}' | grep '"one"'
}

#!/usr/bin/env bats
# Tables that earlier versions of the cell auth have stored.

load factor

teardown() { node_stop; }

@test "a backup of its tables is restored, and its key is good" {
	node_start
	gunzip <"$CELL_TOP/tests/formats/auth-1/backup.gz" >"$dir/backup"
	cell db -q restore "$dir/backup"
	ticket=$(trade "$(<"$CELL_TOP/tests/formats/auth-1/key")")
	[ "$(claim "$ticket" user)" = ada ]
	[ "$(claim "$ticket" grants | xargs)" = 'admin articles:write' ]
}

@test "a stored address, URL and template make a link that logs in" {
	node_start
	cd "$BATS_TEST_TMPDIR"
	gunzip <"$CELL_TOP/tests/formats/auth-signup-1/backup.gz" >backup
	cell db -q restore backup
	cell -q http add auth
	# shellcheck disable=SC2034 # for signup.bash
	url=$(cell http address) email=ada@example.org
	cell auth signup on
	[ "$(confirm "$(mailed login)") $(got user)" = '200 ada' ]
	[[ $(cell mail show) == *'Subject: Welcome back'*https://shop.example.org/welcome* ]]
}

@test "a sealed account is found by its address, and opens with its key file" {
	node_start
	cd "$BATS_TEST_TMPDIR"
	formats=$CELL_TOP/tests/formats/auth-sealed-1
	gunzip <"$formats/backup.gz" >backup
	gunzip <"$formats/keys.gz" >keys
	cell security restore keys
	cell db -q restore backup
	cell -q http add auth
	# shellcheck disable=SC2034 # for signup.bash
	url=$(cell http address)
	[ "$(login ada@example.org)" = 200 ]
	[ "$(claim "$(trade "$(<"$formats/key")")" email)" = ada@example.org ]
	[ "$(cell auth keys --json | jq -r '.keys[].label')" = laptop ]

	cell -q auth email ada@example.org new@example.org
	cell db scan auth/auth_links --json | jq -r .id | grep -Fx "$(jq -r .id "$formats/../auth-former-1")"
	cell db put auth/auth_links <"$formats/../auth-former-1"
	cell -q mail server --mailbox
	email=ada@example.org mailed signup
	cell -q auth remove new@example.org
	[[ $(cell mail list --json) != *ada@* ]]
}

@test "a stored restore still waits for the owner" {
	node_start
	cell -q auth add --no-password ada
	cell db put auth/auth_signup <"$CELL_TOP/tests/formats/erasure-auth-restore-1"
	is_reported() { [[ $(cell health auth 2>&1) == *'cell auth accept'* ]]; }
	until_so 30 is_reported
	cell auth accept
	cell health auth
}

@test "a stored factor, recovery code and demand hold" {
	node_start
	cd "$BATS_TEST_TMPDIR"
	formats=$CELL_TOP/tests/formats/auth-factor-1
	gunzip <"$formats/backup.gz" >backup
	cell db -q restore backup
	cell -q http add auth
	# shellcheck disable=SC2034 # for factor.bash
	url=$(cell http address) secret=$(<"$formats/secret")
	[ "$(login ada) $(login eve)" = '400 401' ]
	cell auth accept --keep-recovery-codes
	[ "$(login_with ada "$(<"$formats/recovery")" -c jar) $(grants -b jar)" = '200 admin' ]
	[ "$(login_with bob '' -c jar) $(grants -b jar)" = '200 true' ]
	# So soon after a restore, a right code counts as used.
	login_with ada "$(app_code)"
	[[ $(got detail) == *'it was used'* ]]
}

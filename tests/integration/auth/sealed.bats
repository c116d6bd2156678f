#!/usr/bin/env bats
# An account is a subject: `cell auth seal on`, and `cell security forget`.
# shellcheck disable=SC2154 # the libraries set them

load signup
load "$CELL_TOP/tests/integration/backup/mesh"

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	email=quokka@example.org
}
teardown() { mesh_stop; }

door_open() {
	cell -q http add auth
	url=$(cell http address)
}
site_open() {
	door_open
	cell -q mail server --mailbox
	cell -q auth signup on --removal on --url "$url"
}
join() {
	[ "$(confirm "$(mailed signup)" -d "password=$PASSWORD" -d name=Quokka -c jar)" = 200 ]
	user=$(got user)
}
marked() { grep -rliF -D skip quokka "$@"; }
forget() { cell security forget --yes "$@"; }

# node_restore OPTION... FILE: node 1 loses its disk
node_restore() {
	mesh_kill 1
	rm -r "${home[1]}/state"
	cell restore --same-node "$@"
	mesh_again 1
	door_open
}

@test "no file has a sealed account, and its forget outlasts a restore" {
	mesh_up 1
	site_open
	run -0 cell -q auth seal on
	[[ $output == *'backups now need their key file'* ]]
	cell -q auth add bob <<<"$PASSWORD"
	refuses 'may not be an address' cell auth add --no-password bob@example.org
	# An earlier mail of a sign-up has the same key.
	mailed reset
	join
	[ "$(cell mail list --json | jq -r '.mails[].about' | xargs)" = "auth/user:$user auth/user:$user" ]
	key=$(cell -q auth key "$email" --label laptop)
	[ "$(login "${email^^}")" = 200 ]
	token=$(got access_token)
	link=$(mailed login)
	[ "$(http_get /auth/me -b jar | jq -r '"\(.name) \(.email)"')" = "Quokka $email" ]
	[ "$(cell auth keys --json | jq -r '.keys[].label')" = laptop ]
	[[ $(cell security export "auth/user:$user") == *"email: $email"*'name: Quokka'* ]]
	cell -q backup node.tar
	until_so 60 prints 429 post login -d "username=$email" -d password=wrong --interface 127.0.1.1
	until_so 30 grep -q "guesses_slowed name=.$user" "${home[1]}/state/log/auth.log"
	run -1 marked "${home[1]}" node.tar

	run -0 forget "auth/user:$user"
	[[ $output =~ 'accounts of auth'\ +'1  removed' && $output != *'account in auth'* ]]
	is_out() {
		[ "$(login "$email") $(http_code /auth/me -b jar) $(check "$link")" = '401 401 401' ]
		refuses UNAUTHENTICATED trade "$key"
		refuses UNAUTHENTICATED trade "$token"
		[[ $(cell auth users; cell auth keys; cell mail list --json) != *[Qq]uokka* ]]
		[ "$(login bob)" = 200 ]
	}
	is_out
	cell -q backup later.tar
	node_restore node.tar
	is_out
	until_so 60 cell health

	old=$user
	join
	[ "$user" != "$old" ]
	run -1 marked "${home[1]}"
}

@test "a forget leaves no mail of a sign-up whose address the account has taken since" {
	mesh_up 1
	site_open
	cell -q auth seal on
	join
	email=quokka.second@example.org
	mailed signup
	[ "$(post links/change-email -b jar -d "email=$email" -d "password=$PASSWORD")" = 204 ]
	[ "$(confirm "$(last_link | grep -o 'cell_link_.*')" -d "password=$PASSWORD")" = 200 ]
	email=quokka.third@example.org
	mailed signup
	cell -q auth email "$user" "$email"
	email=bob@example.org
	link=$(mailed signup)
	forget "auth/user:$user"
	[[ $(cell mail list --json) != *quokka* ]]
	[ "$(check "$link")" = 200 ]
	until_so 60 cell health
}

@test "a forget leaves no mail to an address that the account has left" {
	mesh_up 1
	site_open
	cell -q auth seal on
	join
	cell -q auth email "$user" new@example.org
	mailed signup
	email=bob@example.org
	link=$(mailed signup)
	run -0 forget "auth/user:$user"
	[[ $(cell mail list --json) != *quokka* ]]
	[[ $output == *'other addresses of this person'* ]]
	[[ $(cell db scan auth/auth_links --json) != *former* ]]
	[ "$(check "$link")" = 200 ]
	until_so 60 cell health
}

@test "an upgrade seals nothing, and turning it on seals the accounts that exist" {
	mesh_up 1
	site_open
	join
	cell -q auth add bob@example.org <<<"$PASSWORD"
	key=$(cell -q auth key "$email" --label Quokka)
	link=$(mailed login)
	[ "$(cell auth seal --json | jq -r .state)" = off ]
	[[ $(cell ps) != *security* ]]
	cell -q backup before.tar

	cell -q auth seal on
	[ "$(cell auth seal --json | jq -r .state)" = on ]
	for table in users sessions auth_profiles auth_links; do
		[[ $(cell db scan auth/$table --json) != *[Qq]uokka* ]]
	done
	[ "$(login "$email") $(login bob@example.org) $(http_code /auth/me -b jar)" = '200 200 200' ]
	[ "$(check "$link")" = 401 ]
	[ "$(claim "$(trade "$key")" email)" = "$email" ]
	refuses 'belongs to the user' cell auth email bob@example.org "$email"
	[[ $(forget auth/user:bob@example.org) == *'looks like an address'* ]]

	# Her own removal is a forget, which also holds for a backup in the clear.
	[ "$(post remove -b jar -d "password=$PASSWORD")" = 204 ]
	cell -q backup later.tar
	node_restore --keys personal-*.keys before.tar
	[ "$(login "$email") $(login bob@example.org) $(http_code /auth/me -b jar)" = '401 401 401' ]
}

@test "a backup from before the sealing gets its keys later: she is out at once, and health fails" {
	mesh_up 1
	door_open
	for user in ada bob; do cell -q auth add $user <<<"$PASSWORD"; done
	cell -q backup before.tar
	cell -q auth seal on
	cell auth remove ada
	cell -q backup later.tar
	run -0 cell backup --verify before.tar
	[[ $output == *'older than the keys'*'--keys '*personal-* ]]
	refuses 'would undo their forgets' cell restore --rundir other --statedir other-state before.tar
	mkdir moved
	cp before.tar moved
	node_restore moved/before.tar 2>said
	[[ $(<said) == *'forgotten after the backup'*'cell security restore FILE'* ]]
	[ "$(login ada)" = 200 ]
	cell health auth
	node_restore --no-keys before.tar
	[ "$(login ada)" = 200 ]
	cell security restore personal-*.keys
	[ "$(login ada) $(login bob)" = '401 200' ]
	is_off() { [[ $(cell health 2>&1) == *'sealing is off'*'`cell auth seal on`'* ]]; }
	is_off

	node_restore --keys personal-*.keys before.tar
	until_so 30 is_off
	cell -q auth seal on
	until_so 30 cell health
}

@test "auth finishes a sealing that was interrupted" {
	mesh_up 1
	cell -q auth seal on
	cell -q auth add --no-password ada
	cell db put auth/auth_profiles <<<"{\"user\": \"ada\", \"email\": \"$email\", \"display_name\": \"Quokka\"}"
	cell db scan auth/auth_signup --json | jq -c '.state = 1' | cell db put auth/auth_signup
	state() { cell auth seal --json | jq -r .state; }
	[ "$(state) $(cell auth users "$email" --json | jq -r '.users[].name')" = 'begun ada' ]
	cell -q retire auth
	until_so 60 prints on state
	[[ $(cell db scan auth/auth_profiles --json) != *[Qq]uokka* ]]
	[ "$(cell auth users "$email" --json | jq -r '.users[].display_name')" = Quokka ]
}

@test "--account forgets a program's subject with its login, and a name can come again" {
	mesh_up 1
	door_open
	cell -q auth add ada <<<"$PASSWORD"
	ada=$(sealer seal shop/customer:ada street)
	bob=$(sealer seal shop/customer:bob street)
	run -3 forget --account shop/customer:bob
	run -3 forget --account shop/guest:ada
	[[ $output == *'`cell security forget auth/user:ada`'* ]]
	[ "$(sealer open "$bob")" = street ]
	[[ $(forget shop/customer:bob) == *'add --account'* ]]

	run -0 forget --account shop/customer:ada
	[[ $output == *'`cell auth seal` was off'* && $output != *'add --account'* ]]
	[ "$(login ada) $(sealer open "$ada")" = '401 (forgotten)' ]
	cell -q auth add ada <<<"$PASSWORD"
	cell security sweep
	[ "$(login ada)" = 200 ]
	cell -q auth seal on
	cell auth remove ada
	cell -q auth add ada <<<another-one
	cell security sweep
	[ "$(login ada) $(login ada another-one)" = '401 200' ]
	cell health
}

@test "without the key file nobody logs in, and health says what to do" {
	mesh_up 1
	site_open
	cell -q auth seal on
	join
	cell -q backup node.tar
	mv personal-*.keys saved
	node_restore node.tar
	[[ $(login "$email") == 5* && $(ask signup) == 5* ]]
	is_reported() { [[ $(cell health 2>&1) == *'cell security restore'* ]]; }
	until_so 60 is_reported
	cell security restore saved
	until_so 60 prints 200 login "$email"
	until_so 90 cell health
}

@test "on three servers, no file has the account, and no server lets her in after a restore" {
	servers_new 1 2 3
	site_open
	mesh_kill 3
	run ! cell auth seal on
	[[ $output == *"${name[3]}"* ]]
	mesh_again 3
	servers_at 1
	until_so 90 cell -q auth seal on
	join
	servers_at 2
	door_open
	[ "$(login "$email")" = 200 ]
	until_so 60 cell -q backup --mesh mesh.tar
	run -1 marked "${home[@]}" mesh.tar
	cell auth remove "$email"
	until_so 60 cell -q backup --mesh later.tar
	run -1 marked "${home[@]}"

	servers_lose 1 2 3
	servers_new 4 5 6
	cell restore mesh.tar
	for node in 4 5 6; do
		servers_at $node
		door_open
		until_so 60 prints 401 login "$email"
	done
	until_so 60 prints '' cell db scan auth/users --json
	run -1 marked "${home[@]}"
}

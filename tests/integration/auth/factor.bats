#!/usr/bin/env bats
# The second factor, and users who change their address, on one node.
# shellcheck disable=SC2154 # the libraries set them

load factor

setup_file() {
	club_build
	node_start 'log = log'
	auth_conf '[issue]\nclub = editor'
	cell -q http add auth
	url=$(cell http address)
	cell -q auth signup on --url "$url"
	export dir core url
}
teardown_file() { node_stop; }

# Each test has a user and a client's address of its own.
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	email=ada$BATS_TEST_NUMBER@example.org
	export CURL_HOME=$PWD
	echo "interface = 127.0.1.$BATS_TEST_NUMBER" >.curlrc
	cell -q auth factor on
	sign_up
}

change_email() { post links/change-email -b jar -d "email=$1" -d "password=$PASSWORD" "${@:2}"; }
link_to() { cell mail show --to "$1" | grep -o 'cell_link_.*'; }

@test "each code of a real app works once, and so does each recovery code" {
	enrol
	[[ $uri == "otpauth://totp/127.0.0.1:${email/@/%40}?secret=$secret&"* ]]
	[[ $(last_subject "$email") == 'A second factor was added'* ]]
	[ "$(login "$email")" = 400 ]
	[ "$(login_with "$email" "$first") $(login_with "$email" "$(app_code 120)")" = '403 403' ]
	code=$(app_code 30)
	[ "$(post login -d "username=$email" -d password=wrong -d "code=$code")" = 401 ]
	[ "$(login_with "$email" "$code") $(login_with "$email" "$code")" = '200 403' ]
	[ "$(login_with "$email" "${recovery[0],,}")" = 200 ]
	[ "$(post refresh -d "refresh_token=$(got refresh_token)")" = 200 ]
	[ "$(login_with "$email" "${recovery[0]}")" = 403 ]
	[ "$(http_get /auth/factor/status -b jar)" = '{"enabled":true,"recovery_codes_left":9}' ]

	[ "$(post factor/recovery -b jar -d "password=$PASSWORD" -d "code=${recovery[1]}")" = 200 ]
	new=$(got 'recovery_codes[0]')
	[ "$(login_with "$email" "${recovery[2]}")" = 403 ]
	[[ $(cell logs auth) != *"$secret"* ]]
	[ "$(post factor/remove -b jar -d "password=$PASSWORD")" = 400 ]
	[ "$(post factor/remove -b jar -d "password=$PASSWORD" -d "code=$new")" = 204 ]
	[ "$(login "$email")" = 200 ]
}

@test "five wrong codes block the app's codes, whatever else changes, but no recovery code" {
	enrol
	for i in 1 2 3 4 5; do
		[ "$(login_with "$email" "$(app_code $((i * 1000)))" --interface "127.0.2.$i")" = 403 ]
	done
	cell -q auth passwd "$email" <<<"$PASSWORD"
	cell -q retire auth
	[ "$(login_with "$email" "$(app_code 30)")" = 429 ]
	[ "$(header retry-after)" -le 60 ]
	[ "$(login_with "$email" "${recovery[0]}") $(login_with "$email" "$(app_code 30)")" = '200 200' ]
}

@test "only a login with its password adds a factor, and that ends the other logins" {
	[ "$(login "$email")" = 200 ]
	token=$(got access_token) refresh=$(got refresh_token)
	key=$(cell -q auth key "$email")
	[ "$(post factor/begin -b jar -d password=wrong)" = 403 ]
	[ "$(post factor/begin -H "Authorization: Bearer $key" -d "password=$PASSWORD")" = 400 ]
	cell -q auth factor off
	[ "$(post factor/begin -b jar -d "password=$PASSWORD")" = 403 ]
	cell -q auth factor on
	[ "$(post factor/begin -b jar -d "password=$PASSWORD")" = 200 ]
	secret=$(got secret)
	[ "$(post factor/confirm -H "Authorization: Bearer $token" -d "code=$(app_code)")" = 400 ]
	[ "$(post factor/confirm -b jar -d "code=$(app_code 1000)") $(login "$email")" = '403 200' ]
	cp jar old
	enrol
	[ "$(http_code /auth/me -b old) $(post refresh -d "refresh_token=$refresh")" = '401 401' ]
	refuses UNAUTHENTICATED trade "$token"
	[ "$(post factor/begin -b jar -d "password=$PASSWORD" -d "code=${recovery[0]}")" = 400 ]
	cell -q auth factor off
	[ "$(login "$email") $(http_code /auth/me -b jar)" = '400 200' ]
}

@test "no mailed link, reset token or new password skips the factor, but the owner's reset does" {
	enrol
	link=$(mailed login)
	[ "$(check "$link") $(got needs_code) $(confirm "$link")" = '200 true 400' ]
	[ "$(confirm "$link" -d "code=$first") $(confirm "$link" -d "code=${recovery[0]}")" = '403 200' ]
	for purpose in reset signup; do
		link=$(mailed $purpose)
		[ "$(confirm "$link" -d password=another-one) $(login "$email" another-one)" = '400 401' ]
	done
	[ "$(confirm "$link" -d password=another-one -d "code=${recovery[1]}")" = 200 ]
	[ "$(post reset -d "token=$(cell -q auth reset "$email")" -d "new_password=$PASSWORD")" = 204 ]
	[ "$(login "$email")" = 400 ]

	# An earlier release reads only this column.
	[ "$(cell db scan auth/users --json | jq "select(.name == \"$user\").is_disabled")" = true ]
	[ "$(cell auth users "$email" --json | jq -c '.users[] | [.has_factor, .disabled]')" = '[true,false]' ]
	cell -q auth disable "$email"
	[ "$(login_with "$email" "${recovery[2]}")" = 401 ]
	cell -q auth enable "$email"
	[ "$(login "$email") $(login_with "$email" "${recovery[2]}" -c jar)" = '400 200' ]

	cell auth reset-factor "$email"
	[ "$(http_code /auth/me -b jar) $(login "$email")" = '401 200' ]
	[[ $(last_subject "$email") == 'Your second factor'*removed ]]
}

@test "a role that demands a factor is withheld from each credential without one" {
	skip_if_sanitized
	club_run
	cell -q auth role editor notes:write
	cell -q auth role chief editor
	cell -q auth grant "$email" editor chief
	key=$(cell -q auth key "$email")
	token=$(token_of 7 '"grant": "editor"')
	[ "$(grants -b jar)" = 'chief editor notes:write' ]
	cell -q auth factor off
	refuses 'cell auth factor on' cell auth demand editor
	cell -q auth factor on
	[[ $(cell -q auth demand edtor 2>&1) == *"warning: "*"cell auth waive edtor"* ]]
	cell -q auth waive edtor
	run -0 cell auth demand editor
	[[ $output != *warning* ]]
	refuses 'cell auth waive editor' cell auth factor off
	[ "$(cell auth factor --json | jq -c .demanded_by)" = '["editor"]' ]
	[ "$(grants -b jar) $(grants -H "X-API-Key: $key")" = 'chief true chief true' ]
	[ "$(grants -H "Authorization: Bearer $token")" = true ]
	enrol
	[ "$(grants -b jar)" = 'chief editor notes:write' ]
	cell -q auth reset-factor "$email"
	[ "$(claim "$(trade "$key")" grants)" = chief ]
	run -3 cell auth waive edtior
	cell -q auth waive editor
	[ "$(grants -H "Authorization: Bearer $token")" = editor ]
}

@test "a new address needs its link and the password, and the old one is told" {
	new=new-$email
	enrol
	old_link=$(mailed reset)
	[ "$(change_email "$new") $(change_email "$new" -d "code=${recovery[0]}")" = '400 204' ]
	link=$(link_to "$new")
	[ "$(check "$link") $(got action) $(login "$new")" = '200 email 401' ]
	[ "$(confirm "$link" -d password=a-stranger)" = 403 ]
	[ "$(confirm "$link" -d "password=$PASSWORD") $(got access_token)$(header set-cookie)" = '200 ' ]
	[ "$(http_get /auth/me -b jar | jq -r '"\(.user) \(.name) \(.email)"')" = "$user Ada $new" ]
	[[ $(cell mail show --to "$email") == *"now has the address $new"* ]]
	[ "$(check "$link") $(check "$old_link")" = '401 401' ]
	[ "$(login "$email") $(login_with "$new" "${recovery[1]}")" = '401 200' ]
}

@test "a change of address reveals and takes no other account, and ends with its login" {
	taken=$email other=$user
	email=other-$email
	sign_up
	[ "$(post links/change-email -b jar -d "email=$taken" -d password=wrong)" = 403 ]
	[ "$(change_email nonsense) $(change_email "$taken")" = '400 204' ]
	[ "$(confirm "$(link_to "$taken")" -d "password=$PASSWORD")" = 409 ]
	[[ $(<reply) != *"$other"* ]]
	[ "$(change_email "free-$email")" = 204 ]
	cell -q auth revoke "$email"
	[ "$(confirm "$(link_to "free-$email")" -d "password=$PASSWORD")" = 401 ]
	[ "$(ask email)" = 400 ]

	cell -q auth add staff <<<"$PASSWORD"
	[ "$(login_with staff '' -c jar) $(change_email "free-$email")" = '200 403' ]
}

@test "the pages add a factor, ask for its code, and change the address" {
	[ "$(post pages/factor) $(header location)" = '303 /auth/pages/login?next=/auth/pages/factor' ]
	http_get /auth/pages/factor -b jar | grep "value='begin'"
	[ "$(post pages/factor -b jar -d step=begin -d "password=$PASSWORD")" = 200 ]
	secret=$(grep -oP '<code>\K[^<]*' reply)
	[ "$(post pages/factor -b jar -d step=confirm -d code=12)" = 403 ]
	grep "$secret" reply
	[ "$(post pages/factor -b jar -c jar -d step=confirm -d "code=$(app_code)")" = 200 ]
	mapfile -t recovery < <(grep -oE '([A-Z2-7]{4}-){3}[A-Z2-7]{4}' reply)
	http_get /auth/pages/factor -b jar | grep 'codes: 10'

	[ "$(post pages/login -d "email=$email" -d "password=$PASSWORD") $(header set-cookie)" = '400 ' ]
	grep "name='code'" reply
	[ "$(post pages/login -d "email=$email" -d "password=$PASSWORD" -d "code=$(app_code 30)")" = 303 ]
	link=$(mailed login)
	http_get "/auth/pages/confirm?token=$link" | grep "name='code'"
	[ "$(post pages/confirm -d "token=$link" -d "code=${recovery[0]}")" = 303 ]

	[ "$(post pages/email -b jar -d "email=new-$email" -d "password=$PASSWORD" -d "code=${recovery[1]}")" = 200 ]
	[ "$(post pages/confirm -d "token=$(link_to "new-$email")" -d "password=$PASSWORD")" = 303 ]
	[ "$(post pages/factor -b jar -d step=recovery -d "password=$PASSWORD" -d "code=${recovery[2]}")" = 200 ]
	code=$(grep -oP '<pre>\K.*' reply)
	[ "$(post pages/factor -b jar -d step=remove -d "password=$PASSWORD" -d "code=$code")" = 303 ]
	[ "$(login "new-$email")" = 200 ]
}

# It comes last, since nothing turns sealing off.
@test "sealing covers the factor's key and a new address, and a forget erases them" {
	enrol
	[[ $(cell db scan auth/auth_factors --json) == *"$secret"* ]]
	cell -q auth seal on
	[[ $(cell db scan auth/auth_factors --json) != *"$secret"* ]]
	[ "$(change_email quokka@example.org -d "code=$(app_code 30)")" = 204 ]
	[ "$(confirm "$(link_to quokka@example.org)" -d "password=$PASSWORD")" = 200 ]
	[ "$(login quokka@example.org) $(login_with quokka@example.org "${recovery[0]}")" = '400 200' ]
	run -1 grep -rliF -D skip quokka "$dir"
	cell -q auth remove quokka@example.org
	[[ $(cell db scan auth/auth_factors --json; cell mail list --json) != *quokka* ]]
	[[ $(cell db scan auth/auth_factors --json) != *"$user"* ]]
}

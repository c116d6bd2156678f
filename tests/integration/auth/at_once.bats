#!/usr/bin/env bats
# A revocation holds from the next request on. A stopped process stands for a busy one: when it
# goes on, it finds both the revocation and the request.

load club

setup_file() {
	! has_sanitizer || return 0
	node_start
	export dir core
	cell -q secret set till-key --cell till <<<one
	MANIFEST='[uses]\nsecret = app macro\n[sandbox]\nsecrets = till-key' http_app till "$BATS_TEST_DIRNAME/till.c"
	cell -q auth add ada <<<'correct horse'
	until_so 30 prints 200 http_code /auth/jwks.json
}
teardown_file() { has_sanitizer || node_stop; }

setup() {
	skip_if_sanitized
	cd "$BATS_TEST_TMPDIR" || return
	cell -q auth grant ada teller
	token=$(http_get /auth/login --json '{"username": "ada", "password": "correct horse"}' | jq -er .access_token)
	exec {door}<>"/dev/tcp/127.0.0.1/${url##*:}"
}
teardown() { go_on; }

stop() {
	local cell
	for cell; do stopped+=("$(node_pids "$cell")"); done
	kill -STOP "${stopped[@]}"
}
go_on() {
	[ -z "${stopped:-}" ] || kill -CONT "${stopped[@]}"
	stopped=()
}

# send PATH: a request on the open connection, in one write
send() { env printf '%s\r\n' "GET $1 HTTP/1.1" "Host: ${url#*//}" "Authorization: Bearer $token" 'Connection: close' '' >&"$door"; }
# A later request that needs no cell shows that the door has dealt with the earlier one.
door_settle() { [ "$(http_code /nothing)" = 404 ]; }
reply() { cat <&"$door"; }

# withdrawal_holds COMMAND...: also if the cells were stopped since before COMMAND
withdrawal_holds() {
	[ "$(http_code /pay -H "Authorization: Bearer $token")" = 204 ]
	stop till http
	"$@"
	cell -q auth withdraw ada teller
	send /pay
	kill -CONT "${stopped[1]}"
	door_settle
	go_on
	[[ $(reply) == 'HTTP/1.1 403'* ]]
}

@test "a withdrawn role is refused at once, and stopped cells do not hold up the command" {
	withdrawal_holds true
}

@test "that holds after a restart of the cell auth, too" {
	withdrawal_holds cell -q retire auth
}

@test "a token is refused at once after its logout" {
	[ "$(http_code /pay -H "Authorization: Bearer $token")" = 204 ]
	stop till
	# The second request waits in the door for the answer to the first.
	env printf '%s\r\n' 'POST /auth/logout HTTP/1.1' "Host: ${url#*//}" "Authorization: Bearer $token" \
		'Content-Length: 0' '' >&"$door"
	send /pay
	[[ $(reply) == 'HTTP/1.1 20'*'HTTP/1.1 401'* ]]
}

@test "an open stream takes no further item" {
	mkfifo words answers
	cell call --as ada till echo <words >answers 2>said 3>&- &
	exec {words}>words {answers}<answers
	echo '{"text": "first"}' >&"$words"
	read -r _ <&"$answers"
	stop till
	echo '{"text": "second"}' >&"$words"
	cell -q auth withdraw ada teller
	go_on
	[ -z "$(cat <&"$answers")" ]
	grep -q UNAUTHENTICATED said
}

@test "a changed secret is read at once" {
	[ "$(http_get /key | jq -r .text)" = one ]
	stop till
	cell -q secret set till-key <<<two
	send /key
	door_settle
	go_on
	[[ $(reply) == *'"two"'* ]]
}

# revocation_holds COMMAND...: also if the cell was stopped since before COMMAND
revocation_holds() {
	cell -q secret grant till-key till
	[ "$(http_get /key | jq -r .text)" != refused ]
	until_so 30 is_watched
	stop till
	"$@"
	cell -q secret revoke till-key till
	send /key
	door_settle
	go_on
	[[ $(reply) == *'"refused"'* ]]
}
is_watched() {
	cell call secret cell.ops.v1.Ops/Stats | jq -e '.methods[] | select(.method | endswith("/Watch")) | .inFlight'
}

@test "a revoked secret is refused at once" {
	revocation_holds true
}

@test "that holds after a restart of the cell secret, too" {
	revocation_holds cell -q retire secret
}

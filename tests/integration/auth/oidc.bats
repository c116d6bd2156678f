#!/usr/bin/env bats
# The cell auth with an OpenID Connect issuer: oidc/issuer.py and oidc/vendors.py.

load club

setup_file() {
	node_start 'log = log'
	cd "$BATS_FILE_TMPDIR" || return
	python3 -B "$BATS_TEST_DIRNAME/oidc/vendors.py" >url 3>&- &
	issuer_pid=$!
	until_so 60 test -s url
	issuer=$(<url)
	mkdir -p "$CELL_RUNDIR/auth.cell.d" "$CELL_STATEDIR/auth"
	printf '[sandbox]\nhosts = %s\n' "$issuer" >"$CELL_RUNDIR/auth.cell.d/oidc.conf"
	cell -q http add auth
	url=$(cell http address)
	export dir core url issuer issuer_pid
}
teardown_file() {
	kill "$issuer_pid"
	node_stop
}
setup() {
	cd "$BATS_TEST_TMPDIR" || return
	tell 'keys=rsa ec ed' 'id={}' down=
}

# settings [SED-SCRIPT]: start auth again, with oidc/oidc.conf changed in that way
settings() {
	sed -e "s,https://id.example.org,$issuer," -e "${1:-}" \
		"$BATS_TEST_DIRNAME/oidc/oidc.conf" >"$CELL_STATEDIR/auth/oidc.conf"
	cell -q retire auth
	cell -q run auth || [ $? = 8 ] # unhealthy
}

ask() {
	local pair pairs=()
	for pair in "${@:2}"; do pairs+=(--data-urlencode "$pair"); done
	curl -fsSG --noproxy '*' "${pairs[@]}" "$issuer/$1"
}
tell() { ask set "$@"; }
# mint KEY [CLAIMS [HEADER]]
mint() { ask mint "key=$1" "claims=${2:-}" "header=${3:-}"; }
key_requests() { grep -cx /keys "$BATS_FILE_TMPDIR/requests"; }

me() { http_get /auth/me "$@" | jq -r '.detail // ([.user] + .grants | join(" "))'; }
bearer() { me -H "Authorization: Bearer $1"; }
is_refused() {
	[ "$(http_code /auth/me -H "Authorization: Bearer $2")" = 401 ]
	refuses "$1" trade "$2"
}
health_says() { [[ $(cell health auth 2>&1) == *"$1"* ]]; }
is_logged() { cell logs auth | grep -qF "$1"; }

# hop URL: print where it redirects, or else its status and reason. Cookies are in `jar`.
hop() {
	curl -sS --noproxy '*' -b jar -c jar -o reply -w '%{redirect_url}' "$1"
	jq -r '"\(.status) \(.detail)"' reply
}
# callback [QUERY]: begin a login, and print the URL to which the issuer sends the browser back
callback() { hop "$(hop "$url/auth/oidc/company/login?${1:-}")"; }

@test "a token of each algorithm names its user, and claims give roles" {
	settings
	cell -q auth role admin orders:write
	[ "$(bearer "$(mint rsa)")" = 'oidc.company:ada member' ]
	[ "$(bearer "$(mint ec '{"groups": ["Shop Admins"]}')")" = 'oidc.company:ada admin member orders:write' ]
	[ "$(bearer "$(mint ed '{"realm_access": {"roles": ["writer", "admin"]}}')")" = 'oidc.company:ada editor member' ]
	[ "$(claim "$(trade "$(mint ec '{"aud": ["x", "api"]}' '{"kid": null}')")" user)" = oidc.company:ada ]
	cell -q auth remove-role admin
	cell health auth
}

@test "an address that is not verified gives no role, and the log says so" {
	settings 's/^claims = /&email /; s/"Shop Admins"/ada@example.org/'
	[ "$(bearer "$(mint ed '{"email": "ada@example.org", "email_verified": true}')")" = 'oidc.company:ada admin member' ]
	[ "$(bearer "$(mint ed '{"email": "ada@example.org", "email_verified": false}')")" = 'oidc.company:ada member' ]
	until_so 30 is_logged event=role_withheld
	tell 'id={"email": "ada@example.org", "email_verified": false}'
	hop "$(callback)"
	run -0 me -b jar
	[[ $output == *member* && $output != *admin* ]]
}

@test "the health and the log name a user whose groups did not fit into the token" {
	settings
	[ "$(bearer "$(mint ed '{"_claim_names": {"groups": "src1"}}')")" = 'oidc.company:ada member' ]
	health_says "oidc.company:ada lacks roles: the token leaves out 'groups'"
	until_so 30 is_logged event=claim_omitted
	[ "$(bearer "$(mint ed '{"groups": ["writer"]}')")" = 'oidc.company:ada editor member' ]
}

@test "bad tokens are refused, and the log has the reason" {
	settings
	is_refused "algorithm is 'none'" "$(mint rsa '' '{"alg": "none"}')"
	is_refused "algorithm is 'HS256'" "$(mint rsa '' '{"alg": "HS256"}')"
	is_refused 'its key is for RS256' "$(mint ed '' '{"kid": "rsa"}')"
	is_refused 'has no issuer' "$(mint rsa '{"iss": "other"}')"
	is_refused "audience is not 'api'" "$(mint rsa '{"aud": "shop"}')"
	is_refused expired "$(mint rsa "{\"exp\": $((EPOCHSECONDS - 1))}")"
	is_refused 'brings its own key' "$(mint ed-own '' '{"jwk": 1, "kid": null}')"
	is_refused 'signature is wrong' "$(mint ec-own '' "{\"kid\": \"ec\", \"jku\": \"$issuer/own\"}")"
	is_refused 'neither an access token' "$(mint rsa '' '{"typ": "logout+jwt"}')"
	for key in rsa ec ed; do
		good=$(mint $key) other=$(mint $key '{"sub": "eve"}')
		is_refused 'signature is wrong' "${other%.*}.${good##*.}"
	done
	run -1 grep -x /own "$BATS_FILE_TMPDIR/requests"
	until_so 30 is_logged "event=token_refused reason=\"the token's audience is not 'api'\""
}

@test "a new key works at once, and 1,000 unknown key ids cause one request" {
	settings
	trade "$(mint ed)"
	tell 'keys=ed-2 rsa'
	trade "$(mint ed-2)"
	tell 'keys=ed-3 ed-2'
	good=$(mint ed-3)
	trade "$good"
	python3 - "$url" "${good#*.}" >many <<-'PY'
		import base64, sys
		for i in range(1000):
		    header = base64.urlsafe_b64encode(b'{"alg":"EdDSA","kid":"%06d"}' % i).decode()
		    print("next\n" * bool(i) + f"url = {sys.argv[1]}/auth/me\nnoproxy = *\noutput = /dev/null")
		    print(f'header = "Authorization: Bearer {header}.{sys.argv[2]}"\nwrite-out = "%{{http_code}}\\n"')
	PY
	before=$(key_requests)
	[ "$(curl -s --parallel -K many | grep -cx 401)" = 1000 ]
	[ "$(key_requests)" = $((before + 1)) ]
	until_so 30 is_logged "the issuer has no key '000"
	[ "$(cell logs auth | grep -c token_refused)" -lt 200 ]
	is_refused "no key 'ed'" "$(mint ed)"
	trade "$good"
}

@test "known keys work while the issuer is down, and the health follows it" {
	settings
	trade "$(mint ed)"
	tell down=yes
	[ "$(http_code /auth/me -H "Authorization: Bearer $(mint ed-2)")" = 503 ]
	trade "$(mint ed)"
	health_says "issuer 'company': $issuer/.well-known/openid-configuration answers 503"
	tell down=
	until_so 30 cell health auth
}

@test "the health names each wrong setting" {
	settings 's/^audience/audiense/'
	health_says "oidc.conf:4:1: unknown key 'audiense'; did you mean 'audience'?"
	refuses 'oidc.conf is wrong' trade "$(mint rsa)"
	settings 's,^issuer.*,&/realm,'
	until_so 30 health_says "answers 404; check 'issuer'"
	settings 's,^issuer.*,&/,'
	until_so 30 health_says "it calls itself '$issuer'"
	settings '/^issuer/s/127.0.0.1/localhost/'
	until_so 30 health_says "add \"hosts = http://localhost:${issuer##*:}\" under [sandbox] of auth.cell.d/"
	[[ $(hop "$url/auth/oidc/company/login") == 503* ]]
	settings 's/^client-secret.*/client-secret = wrong/'
	[[ $(hop "$(callback)") == 503* ]]
	health_says "check 'client-id' and 'client-secret'"
}

@test "the client secret may come from the cell secret, and a spy of egress sees no login" {
	settings 's/^client-secret.*/client-secret-name = oidc-shop/'
	[[ $(hop "$(callback)") == 503* ]]
	health_says 'run: cell secret set oidc-shop --cell auth'
	cell spy egress --json >spied 2>&1 3>&- &
	spy=$!
	cell -q secret set oidc-shop --cell auth <<<'s3 #cr:t'
	# shellcheck disable=SC2016 # for eval
	until_so 30 eval 'hop "$(callback)" >/dev/null; grep -qi fetch spied'
	kill "$spy"
	[ "$(me -b jar)" = 'oidc.company:ada admin editor member' ]
	grep -qi 'fetch_\?hidden' spied
	run ! grep -F "$issuer" spied
	cell health auth
}

@test "two logins of one browser outlast auth, and end in a session with roles" {
	settings
	first=$(callback 'next=/a%3Fb=c')
	second=$(callback)
	cell -q retire auth
	[ "$(hop "$first")" = "$url/a?b=c" ]
	[ "$(hop "$second")" = "$url/" ]
	[ "$(me -b jar)" = 'oidc.company:ada admin editor member' ]
	run -1 grep cell_login jar
	[[ $(hop "$second") == '401 this browser has begun no such login'* ]]
	[ "$(http_code /auth/logout -X POST -b jar)" -lt 300 ]
	[ "$(http_code /auth/me -b jar)" = 401 ]
}

@test "a login fails with another's browser, code, issuer, nonce or audience" {
	settings
	[[ $(hop "$url/auth/oidc/company/login?next=//other") == '400 next must be'* ]]
	[[ $(hop "$url/auth/oidc/nobody/login") == 404* ]]
	theirs=$(callback)
	rm jar
	ours=$(callback)
	[[ $(hop "$theirs") == '401 this browser has begun no such login'* ]]
	[[ $(hop "${theirs%%&state*}&state${ours#*&state}") == 401*invalid_grant* ]]
	[ "$(hop "${ours%&iss=*}")" = '401 the answer is from another issuer' ]
	[ "$(hop "$ours&error=access_denied")" = "401 the issuer refuses the login: 'access_denied'" ]
	for claims in '{"nonce": "x"}' '{"aud": "api"}' '{"azp": "x"}'; do
		tell "id=$claims"
		[[ $(hop "$(callback)") == '401 the '*token* ]]
	done
	run -1 grep cell_session jar
	until_so 30 is_logged 'event=login_refused reason="the ID token is for another login'
}

@test "revoking an issuer's user ends its sessions, and the tokens that it has" {
	settings
	hop "$(callback)"
	token=$(mint rsa)
	trade "$token"
	cell -q auth revoke oidc.company:ada
	[ "$(http_code /auth/me -b jar)" = 401 ]
	is_refused revoked "$token"
	trade "$(mint rsa "{\"iat\": $((EPOCHSECONDS + 1))}")"
	# iat has whole seconds, so a token from the same second counts as older.
	until_so 30 new_token_is_taken
}
new_token_is_taken() { trade "$(mint rsa)"; }

# The user of the login in `jar`
profile() { http_get /auth/me -b jar | jq -r '"\(.user)|\(.name // "")|\(.email // "")"'; }
email_of() { claim "$(trade "$(mint ed "{\"email\": \"ada@example.org\" $1}")")" email; }

@test "a user has the issuer's name, and an address only if that is verified" {
	settings
	[ "$(email_of ', "email_verified": true')" = ada@example.org ]
	[ "$(email_of ', "email_verified": "true"')" = ada@example.org ]
	[ -z "$(email_of '')$(email_of ', "email_verified": "false", "xms_edov": true')" ]
	tell 'id={"name": "Ada König", "email": "ada@example.org", "email_verified": true}'
	hop "$(callback)"
	[ "$(profile)" = 'oidc.company:ada|Ada König|ada@example.org' ]
}

@test "a token needs one of several audiences, or Cognito's client_id" {
	settings 's/^audience = api/audiences = web, phone/'
	trade "$(mint ed '{"aud": "web"}')"
	trade "$(mint ed '{"aud": ["x", "phone"]}')"
	is_refused audience "$(mint ed '{"aud": null, "client_id": "web"}')"
	settings 's/^audience = api/audiences = web phone\naudience-claim = client_id/; s/^claims = /&cognito:groups /'
	[ "$(bearer "$(mint rsa '{"aud": null, "client_id": "phone", "cognito:groups": ["writer"]}')")" = 'oidc.company:ada editor member' ]
	is_refused audience "$(mint ed '{"aud": "web", "client_id": "other"}')"
	is_refused audience "$(mint ed '{"aud": "web"}')"
	[ "$(hop "$(callback)")" = "$url/" ]
}

@test "Entra ID lets in only listed tenants, each with its own users" {
	zeros=0000-0000-0000-000000000000
	listed=aaaaaaaa-$zeros unlisted=bbbbbbbb-$zeros personal=cccccccc-$zeros
	of() { echo "{\"iss\": \"$issuer/$1/v2.0\", \"tid\": \"${2:-$1}\" ${3:-}}"; }
	settings 's,^issuer.*,&/common/v2.0,'
	until_so 30 health_says "list yours as 'tenants'"
	settings 's,^issuer.*,&/common/v2.0\ntenants = *,'
	health_says GUIDs
	settings "s,^issuer.*,&/common/v2.0\ntenants = ${listed^^} $personal,; s/^claims = /&email /; s/author/a@b.test/"
	[ "$(bearer "$(mint rsa "$(of $listed '' ', "email": "a@b.test"')")")" = "oidc.company:$listed/ada member" ]
	[ "$(bearer "$(mint ed "$(of $personal)")")" = "oidc.company:$personal/ada member" ]
	is_refused 'no issuer' "$(mint rsa "$(of $unlisted)")"
	is_refused 'not listed' "$(mint rsa "$(of $listed $personal)")"
	is_refused 'not listed' "$(mint rsa "$(of common)")"
	is_refused 'has not issued' "$(mint ed "$(of $listed)")"

	tell "id=$(of $unlisted)"
	[[ $(hop "$(callback)") == "401 the tenant '$unlisted' is not listed"* ]]
	tell "id=$(of $listed '' ', "email": "a@b.test", "xms_edov": true')" 'userinfo={"sub": "ada", "name": "Ada"}'
	hop "$(callback)"
	[ "$(profile)" = "oidc.company:$listed/ada|Ada|a@b.test" ]
	tell "id=$(of $listed '' ', "email": "a@b.test"')" 'userinfo={"sub": "bob", "name": "Bob"}'
	hop "$(callback)"
	[ "$(profile)" = "oidc.company:$listed/ada||" ]
	until_so 30 is_logged event=profile_missing
}

@test "GitHub's API names the user, and only a verified primary address counts" {
	github='s,^issuer.*,&/login/oauth\nkind = github,; /^audience/d; /^scopes/d; s/^claims = /&sub /; s/author/5000000000/'
	log_in() { tell "emails=$1" && hop "$(callback)"; }
	settings "$github"
	log_in '[{"email": "old@b.test", "verified": true}, {"email": "new@b.test", "primary": true, "verified": true}]'
	[ "$(me -b jar)" = 'oidc.company:5000000000 editor member' ]
	[ "$(profile)" = 'oidc.company:5000000000|ada|new@b.test' ]
	for emails in '[{"email": "a@b.test", "primary": true, "verified": false}]' 404; do
		rm jar
		log_in "$emails"
		[ "$(profile)" = 'oidc.company:5000000000|ada|' ]
	done
	[[ $(hop "$(callback | sed s/=code/=other/)") == 401*bad_verification_code* ]]
	cell health auth
	[[ $(log_in 500) == 503* ]]
	health_says '/user/emails of its API answers 500'
	settings "$github; s/^client-secret = /&x/"
	[[ $(log_in 404) == 503* ]]
	health_says "check 'client-id'"
}

@test "a role that demands a factor needs the issuer's word for it" {
	settings
	cell -q auth factor on
	cell -q auth demand member
	[ "$(bearer "$(mint rsa '{"amr": ["pwd"]}')")" = oidc.company:ada ]
	[ "$(bearer "$(mint rsa '{"amr": ["pwd", "mfa"]}')")" = 'oidc.company:ada member' ]
	hop "$(callback)"
	[[ $(me -b jar) != *member* ]]
	before=$(cell auth sessions --json | jq '.sessions | length')
	tell 'id={"amr": ["mfa"]}'
	hop "$(callback)"
	[[ $(me -b jar) == *member* ]]
	[ "$(cell auth sessions --json | jq '.sessions | length')" = $((before + 1)) ]
	cell -q auth waive member
}

# It comes last, since nothing turns sealing off.
@test "sealing covers the sessions of an issuer's user, and a forget ends them" {
	settings
	tell 'id={"email": "quokka@example.org", "email_verified": true}'
	address() { http_get /auth/me -b "$1" | jq -r .email; }
	hop "$(callback)"
	mv jar before
	cell -q auth seal on
	hop "$(callback)"
	[ "$(address before) $(address jar)" = 'quokka@example.org quokka@example.org' ]
	[[ $(cell db scan auth/auth_session_profiles --json) != *quokka* ]]
	[[ $(cell security export auth/user:oidc.company:ada) == *quokka@* ]]
	cell security forget --yes auth/user:oidc.company:ada
	[ "$(http_code /auth/me -b before) $(http_code /auth/me -b jar)" = '401 401' ]
	hop "$(callback)"
	[ "$(address jar)" = quokka@example.org ]
}

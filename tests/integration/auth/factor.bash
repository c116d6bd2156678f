# Helpers for stories of the second factor. The app is oathtool, of the OATH Toolkit.
# shellcheck disable=SC2154,SC2034 # the stories and the libraries share variables

load "$CELL_TOP/tests/integration/auth/signup"

# app_code [SECONDS]: the code of $secret, so much later
app_code() { oathtool --totp --base32 --now "@$((EPOCHSECONDS + ${1:-0}))" "$secret"; }

# login_with NAME CODE [CURL-OPTION...]
login_with() {
	post login --data-urlencode "username=$1" -d "password=$PASSWORD" -d "code=$2" "${@:3}"
}

# enrol: give the login in `jar` a factor. Sets $secret, $first, ${recovery[@]} and `jar`.
enrol() {
	[ "$(post factor/begin -b jar -d "password=$PASSWORD")" = 200 ]
	secret=$(got secret)
	uri=$(got uri)
	first=$(app_code 0)
	[ "$(post factor/confirm -b jar -c jar -d "code=$first")" = 200 ]
	mapfile -t recovery < <(got 'recovery_codes[]')
}

grants() { http_get /auth/me "$@" | jq -r '.grants + [.needs_factor // empty] | join(" ")'; }
last_subject() { cell mail show --to "$1" | sed -n 's/^Subject: //p'; }

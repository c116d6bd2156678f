# Helpers for stories of sign-up. They use the front door at $url, and the address $email.
# shellcheck disable=SC2154 # the stories set email

load "$CELL_TOP/tests/integration/auth/club"

PASSWORD='correct horse'

# post PATH [CURL-OPTION...]: print the status. Sets the files `reply` and `headers`.
post() { http_get "/auth/$1" -X POST -o reply -D headers -w '%{http_code}' "${@:2}"; }
got() { jq -er ".$1" reply; }
header() { tr -d '\r' <headers | sed -n "s/^$1: //Ip"; }

# ask PURPOSE [CURL-OPTION...]; confirm TOKEN [CURL-OPTION...]; check TOKEN; login NAME [PASSWORD]
ask() { post links/send -d "purpose=$1" --data-urlencode "email=$email" "${@:2}"; }
confirm() { post links/confirm -d "token=$1" "${@:2}"; }
check() { post links/check -d "token=$1"; }
login() { post login --data-urlencode "username=$1" -d "password=${2:-$PASSWORD}"; }

last_link() { cell mail show --to "${email,,}" | grep '^http'; }

# mailed PURPOSE [CURL-OPTION...]: ask for a link, and print its token
mailed() {
	[ "$(ask "$@")" = 204 ] || { cat reply >&2; return 1; }
	last_link | grep -o 'cell_link_.*'
}

# sign_up: sets $user, and the file `jar`
sign_up() {
	[ "$(confirm "$(mailed signup)" -d "password=$PASSWORD" -d name=Ada -c jar)" = 200 ]
	# shellcheck disable=SC2034 # for the stories
	user=$(got user)
}

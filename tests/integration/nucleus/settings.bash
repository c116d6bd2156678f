# Helpers for stories of the settings that servers share.
# shellcheck disable=SC2154 # the libraries set them

load "$CELL_TOP/tests/integration/backup/mesh"
load "$CELL_TOP/tests/integration/auth/club"
load "$CELL_TOP/tests/integration/mail/smtp"
load "$CELL_TOP/tests/integration/payment/till"

# stripe_use: start a mock of Stripe, and send the payments of stripe-key there
stripe_use() {
	python3 -B "$CELL_TOP/tests/integration/payment/stripe_stub.py" 2>log 3>&- &
	stripe_pid=$!
	until_so 60 test -s port
	cell -q secret set stripe-key --cell payment <<<sk_test_123
	until_so 60 cell payment stripe stripe-key "http://127.0.0.1:$(<port)" --cell till --no-search
}

stripe_stop() { [ -z "${stripe_pid:-}" ] || kill "$stripe_pid"; }

# pays I REFERENCE: a charge on node I reaches Stripe
pays() { mesh_on "$1" charges "$2" && [ "$(mesh_on "$1" payment_of "$2")" = succeeded ]; }

# gives I ROLE: the cell club of node I may give that role
gives() { mesh_on "$1" token_of ada "\"grant\": \"$2\""; }

# denies I ROLE
denies() { refuses 'may not give this grant' gives "$@"; }

# roles_write I ROLES: in auth.conf of node I
roles_write() { mesh_on "$1" auth_conf "[issue]\nclub = $2"; }

# state_of I CELL: the state of that cell's setting on node I
state_of() {
	mesh_on "$1" cell nucleus settings --json | jq -r ".settings[] | select(.cell == \"$2\").state"
}

# settings_check: the check "settings", as JSON
settings_check() {
	cell health --mesh --redundancy --json | jq -c '.checks[] | select(.check == "settings")'
}

# check_says TEXT
check_says() { [[ $(settings_check) == *"$1"* ]]; }

# server_replace I J K L: node I is lost, J and K remove it, and J invites L
server_replace() {
	servers_lose "$1"
	servers_at "$2"
	servers_remove "$1" "$2" "$3"
	until_so 60 servers_vote "$2" 2
	"${before_invitation:-true}"
	mesh_up "$4"
	servers_join "$4" "$2"
	until_so 60 servers_are "$4" 3
	until_so 60 servers_vote "$4" 3
	servers_at "$4"
	until_so 120 cell health celldb
}

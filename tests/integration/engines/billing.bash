# A program whose tables change their rules. Commands go to the node of $CELL_RUNDIR.
# shellcheck disable=SC2086,SC2154 # variables of the helpers; lists of words

# The second version: another rate, a cascade, no check, and a new column that expires.
later='s/\* 19/* 16/; s/restrict/cascade/; s/\[\[db::check[^]]*]]//
	s|/\* more \*/|bool has_until; [[db::expires]] cell_time until;|'

# billing_build VERSION [SED-SCRIPT]: the current folder
billing_build() {
	printf '%s\n' '[uses]' "$database = app macro" "${uses:-}" '[deploy]' 'wait = 10ms' \
		'[serves]' 'remote = */*' '[cell]' 'ready-timeout = 60s' "summary = $1" >billing.cell
	sed -e "${2:-}" -e "$to_engine" >billing.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("billing")]];
		struct [[db::table]] person { [[db::key]] int64_t id; };
		struct [[db::table]] invoice {
			[[db::key]] int64_t id;
			[[db::ref("person", on_delete = restrict)]] int64_t who;
			[[db::check(net > 0)]] int64_t net;
			[[db::computed(net * 19 / 100)]] int64_t tax;
			/* more */
		};
		[[cell::handler]] static int leave(struct cell_call *call) { return person_delete(call, 1); }
	C
	cellc --start $flags -o billing billing.c $main $libs
}

billing_fill() {
	cell -q db put "$database:billing/person" id=1
	invoice_put 1 net=100
}
invoice_put() { cell -q db put "$database:billing/invoice" "id=$1" who=1 "${@:2}"; }
tax() { cell db get "$database:billing/invoice" "${1:-1}" --json | jq -r .tax; }
is_settled() { [ "$(cell rollout status billing --json | jq .settled)" = true ]; }

# The rules of the first version hold. The later column stays, but no longer expires.
first_rules_check() {
	until_so 60 is_settled
	[ "$(tax)" = 19 ]
	run ! cell call billing leave
	run ! invoice_put 2 net=0
	invoice_put 2 net=200 until=2001-01-01T00:00:00Z
	[ "$(tax 2)" = 38 ]
}

has_other_rules() { [[ $(cell health "$@" 2>&1) == *"cell db apply-rules"* ]]; }

advice_follow() {
	until_so 60 has_other_rules
	run -8 cell health billing
	grep -o 'cell db apply-rules.*' <<<"$output" | sh -e
	cell health billing
}

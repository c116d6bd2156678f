#!/usr/bin/env bats
# Personal data in the audit trail, and the reads of audited members.
# shellcheck disable=SC2086,SC2154 # lists of words, which the helpers set

load vault
load "$CELL_TOP/tests/integration/resilience/cells"

setup() {
	compile_setup
	node_start
	project_enter "$dir/project" clinic
}
teardown() { node_stop; }

@test "personal arguments are sealed, each audited read is an entry, and the chain outlives a forget" {
	cat >clinic.c <<-'C'
		#include <cell/cell.h>
		[[cell::service("clinic")]];
		struct [[cell::message, db::table, db::crud, security::subject(id)]] patient {
			[[db::key]] uint64_t id;
			[[security::pii]] const char *name;
			[[security::pii(audited = true)]] const char *finding;
		};
		[[cell::handler, audit::log("admitted"), db::atomic]]
		static int admit(struct cell_call *call, const struct patient *in) { return patient_put(call, in); }
		[[cell::handler, audit::log("enrolled"), db::atomic]]
		static int enrol(struct cell_call *call, const struct patient *in, struct patient *out)
		{
			out->id = in->id + 8;
			return patient_put(call, out);
		}
	C
	cellc --start $flags -o clinic clinic.c $main $libs
	cell_from clinic clinic 'celldb = app macro' 'security = app' 'audit = app'
	cell call clinic admit '{"id": 7, "name": "MARKER-name", "finding": "MARKER-finding"}'
	until_so 60 prints 'clinic/patient:7 (personal)' entries '"\(.subject) \(.arguments.name)"' --action admitted
	cell call clinic enrol '{}'
	until_so 60 prints clinic/patient:8 entries .subject --action enrolled
	cell call clinic get_patient '{"id": 7}'
	cell call clinic get_patient '{"id": 7}'
	[ "$(entries .arguments.method --action security.read --subject clinic/patient:7 | xargs)" = 'GetPatient GetPatient' ]
	run -1 grep -rq MARKER "$CELL_STATEDIR"

	cell -q disable audit
	run ! cell call clinic get_patient '{"id": 7}'
	[[ $output == *'cannot log the read'* ]]
	cell -q enable audit

	cell security export clinic/patient:7 | grep 'arguments.name.*MARKER-name'
	[ "$(entries .program --action security.read | sort -u)" = clinic ]
	cell audit verify --save kept
	cell security forget --yes clinic/patient:7
	[[ $(cell security export clinic/patient:7) != *MARKER* ]]
	[ "$(verdict --checkpoint kept)" = intact ]
}

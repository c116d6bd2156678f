/* Tables of other applications, as PostgreSQL's own catalog has them. */
#pragma once

#include <cell/internal/driver/external.h>

extern const struct driver_external_ops postgres_external;

/* Complete the external or adopted VIEW, whose columns are bound. */
int external_bind(struct driver_session *s, struct driver_view *view);

/* SQL for the sequence that the default of the pg_attribute `a` takes its numbers from. */
#define DEFAULT_SEQUENCE_SQL                                                                      \
	"(SELECT q.seqrelid FROM pg_attrdef f JOIN pg_depend p ON (p.classid, p.objid) = "        \
	"(f.tableoid, f.oid) JOIN pg_sequence q ON (p.refclassid, p.refobjid) = "                 \
	"('pg_class'::regclass, q.seqrelid) WHERE (f.adrelid, f.adnum) = (a.attrelid, a.attnum) " \
	"AND pg_get_expr(f.adbin, f.adrelid) = format('nextval(%L::regclass)', q.seqrelid::regclass))"
/* The same for the sequence that belongs to that column. */
#define OWNED_SEQUENCE_SQL                                                                   \
	"pg_get_serial_sequence(a.attrelid::regclass::text, a.attname)::regclass::oid"

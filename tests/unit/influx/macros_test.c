/* The structs that can be measurements. */
#include "influx/macros.h"

#include "expansion.h"
#include "test.h"

#define OF(members) "struct [[influx::measurement]] load { " members " };"

TEST_EXPANSIONS(describes_a_struct_or_names_its_fault, expansion_kit(&influx_kit),
		"typedef int64_t cell_time;",
		{ OF("double value;"), .gives = "\"load\", 2592000," },
		{ OF("cell_time time; bool is_on;"), .gives = "\"time\", CELL_INFLUX_TIME" },
		{ OF("int64_t time;"), .refuses = "reserved" },
		{ OF("double _value;"), .refuses = "begin with a letter" },
		{ OF("[[influx::tag]] const char *host;"), .refuses = "add a field" },
		{ OF("[[influx::tag]] int cpu; double value;"),
		  .refuses = "a tag is a const char *" },
		{ OF("cell_time a, b; double value;"), .refuses = "one cell_time" },
		{ OF("bool has_value; double value;"), .refuses = "always there" },
		{ OF("double values[2];"), .refuses = "one number" },
		{ "struct [[influx::measurement(\"a b\")]] load { double value; };",
		  .refuses = "is no name" },
		{ "struct load { [[influx::tag]] const char *host; };",
		  .refuses = "add influx::measurement" });

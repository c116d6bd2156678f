/* What egress::client becomes, and what it refuses. */
#include "egress/egress.h"

#include "expansion.h"
#include "test.h"

#define CLIENT(arguments) "[[egress::client(" arguments ")]];"

TEST_EXPANSIONS(makes_functions_for_each_name, &egress_provider, "",
		{ CLIENT("a = \"https://a.org/v1/\""),
		  .gives = "\"PATCH\", \"https://a.org/v1\", path" },
		{ CLIENT("a = \"https://a.org\", b = \"http://[::1]:8\""),
		  .gives = " b_upload(" });

TEST_EXPANSIONS(refuses_what_is_no_named_url, &egress_provider, "",
		{ CLIENT(""), .refuses = "write a name and a URL" },
		{ CLIENT("\"https://a.org\""), .refuses = "write a name and a URL" },
		{ CLIENT("a = 5"), .refuses = "write a name and a URL" },
		{ CLIENT("a = \"a.org\""), .refuses = "must begin with https://" },
		{ CLIENT("a = \"https://a.org/\\\"\""), .refuses = "a host and a path" },
		{ CLIENT("a = \"https://a.org:0\""), .refuses = "1 to 65535" });

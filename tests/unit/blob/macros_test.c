/* The attribute blob::bucket. */
#include "blob/state.h"

#include "expansion.h"
#include "test.h"

#define BUCKET(arguments) "[[blob::bucket(" arguments ")]];"

TEST_EXPANSIONS(describes_the_bucket, expansion_kit(&blob_kit), "",
		{ BUCKET("\"photos\", max = \"50M\""), .gives = ".max_bytes = 52428800" },
		{ BUCKET("\"photos\", writers = [\"a\"]"), .gives = "{ \"a\", NULL }" },
		{ BUCKET("\"a\", subject = \"b/c\", seal_names = true"),
		  .gives = ".sealing = &cell_blob_sealing" },
		{ BUCKET("\"photos\", of = \"album\""), .gives = ".of = \"album\"" });

TEST_EXPANSIONS(refuses_bad_arguments, expansion_kit(&blob_kit), "",
		{ BUCKET("\"my-photos\""), .refuses = "lower-case letters" },
		{ BUCKET("\"\""), .refuses = "begins with a letter" },
		{ BUCKET("\"a\", max = \"lots\""), .refuses = "max" },
		{ BUCKET("\"a\", readers = [\"*\"]"), .refuses = "no name of a cell" },
		{ BUCKET("\"a\", seal_names = true"), .refuses = "needs a subject" },
		{ BUCKET("\"a\", of = \"b\", max = \"1M\""), .refuses = "only b can" });

/* The application of collab.sh. */
#include <cell/cell.h>
#include <cell/collab.h>

[[cell::service("notes")]];

struct [[collab::live("note", public = true)]] note {
	[[collab::text]] const char *title;
};

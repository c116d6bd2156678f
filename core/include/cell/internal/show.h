/*
 * A reply on stdout, by its schema: an aligned table, or JSON with --json.
 *
 *	static const struct show listing = {
 *		.rows = "leases",
 *		.columns = { { .key = "ttl_ms" }, { "owner", "BY", .may_shrink = true } },
 *		.none = "there is no lease",
 *	};
 *
 *	return show_method(command, &kv_ref, &kv_service, "Leases", &request, &listing);
 *
 * The JSON is that of commands, see cell(1), and not proto3's. Fields have the names of the
 * .proto file, and all are there. Integers are numbers. Bytes are hexadecimal. STATE_READY of
 * the enum State is "ready". No text of a reply can steer the terminal.
 */
#pragma once

#include <cell/internal/command.h>

#define SHOW_COLUMNS_MAX 12

enum show_as {
	/*
	 * Names that end in _ns, _us or _ms are durations, and those with "bytes" are sizes.
	 * A bool is "yes" or "no". The items of a list have commas between them.
	 */
	SHOW_BY_NAME,
	SHOW_AGE, /* a time of the wall clock, in the unit of its name: how long ago */
	SHOW_DAY, /* the same as "2031-05-06 07:08" */
	SHOW_TEXT /* as it is, and on the left: for ids */
};

struct show_column {
	const char *key;   /* of the row's JSON; "holder.pid" is within a member */
	const char *title; /* NULL: the key in capitals, without its unit */
	enum show_as as;
	const char *none;  /* in place of "" and []; also of 0, if it is given. NULL: "-" */
	const char *words; /* of a bool: "lost|good" in place of "yes|no" */
	enum out_style style;
	enum out_style style_if_set; /* unless the value is 0, false or empty; 0: `style` */
	bool may_shrink;             /* see struct out_column */
	unsigned leaves;
	/* In place of all that: add one out_cell(). The key still decides the side. */
	void (*put)(struct out_table *table, const json_t *row);
};

struct show {
	/* The reply's list. NULL: the reply is one row. For a stream: a name for its items.
	 */
	const char *rows;
	struct show_column columns[SHOW_COLUMNS_MAX + 1]; /* none: all members of a row */
	const char *keys; /* see show_value(); for a stream, those of an item */
	const char *none; /* a note for people if there is no row; or NULL */
	bool is_bare;     /* --json prints only the list */
};

/*
 * Call the METHOD of SERVICE, by its name in the .proto file, and show the result. The server
 * may stream. REQUEST is NULL if it is empty. Returns 0, or an error for command_end().
 */
int show_method(struct command *command, struct cell_ref *ref,
		const struct cell_service *service, const char *method, const void *request,
		const struct show *how);

/* The same for a REPLY that is there already. */
int show_reply(struct command *command, const struct cell_message_type *type,
	       const void *reply, const struct show *how);

/* The same for JSON that the command has made or changed. Takes VALUE. */
int show_json(struct command *command, json_t *value, const struct show *how);

/* Only the table of ROWS, a list of objects. */
void show_table(const struct out *out, const json_t *rows, const struct show_column *columns);

/*
 * MESSAGE as JSON; the caller's, or NULL without memory. KEYS chooses fields and their order;
 * NULL takes all. "node by=added_by id:text links(node rtt_us)" renames the second, writes
 * the third as a string, and chooses within the fourth. ":key" writes bytes as a node's
 * public key, "ed25519:...". A wrong key is a bug, and aborts.
 */
json_t *show_value(const struct cell_message_type *type, const void *message,
		   const char *keys);

/* The string, or the integer, at KEY of ROW. "" or 0 if there is none. */
const char *show_text(const json_t *row, const char *key);
uint64_t show_number(const json_t *row, const char *key);

#include "user.h"

#include "../../runtime/libcell/call/context.h"
#include "../../runtime/libcell/wire/entries.h"

#include <cell/auth.h>
#include <cell/cell.h>
#include <cell/internal/memory.h>
#include <cell/internal/text.h>
#include <cell/internal/ticket.h>
#include <sodium.h>

#define VALUE_USER   "cell-user"
#define VALUE_NAME   "cell-user-name"
#define VALUE_EMAIL  "cell-user-email"
#define VALUE_GRANT  "cell-grant"
#define VALUE_TICKET "cell-ticket"

/* A sealed ticket has its number before it, and a MAC. */
#define SEAL_BYTES (sizeof(uint64_t) + crypto_secretbox_MACBYTES)

int users_init(struct users *users, struct cell_error *err)
{
	if (sodium_init() < 0)
		return cell_fail(err, -EIO, "libsodium cannot start");
	crypto_secretbox_keygen(users->key);
	list_init(&users->streams);
	return 0;
}

static bool is_ours(const char *name)
{
	return strcmp(name, VALUE_USER) == 0 || strcmp(name, VALUE_GRANT) == 0 ||
	       strcmp(name, VALUE_NAME) == 0 || strcmp(name, VALUE_EMAIL) == 0 ||
	       strcmp(name, VALUE_TICKET) == 0;
}

/* Copy the entries of LIST that are not ours to OUT, and return how many. */
static size_t others_copy(struct cell_entries list, struct cell_entry *out)
{
	size_t n = 0;

	for (size_t i = 0; i < list.n; i++)
		if (!is_ours(list.items[i].name))
			out[n++] = list.items[i];
	return n;
}

/* --- to the program ------------------------------------------------------------------- */

/* The entry has no value if there is no memory. */
static struct cell_entry seal(const struct users *users, uint64_t number,
			      struct cell_bytes ticket, struct cell_arena *arena)
{
	uint8_t nonce[crypto_secretbox_NONCEBYTES] = { 0 };
	uint8_t *sealed = cell_arena_alloc(arena, SEAL_BYTES + ticket.len);

	if (sealed) {
		memcpy(nonce, &number, sizeof number);
		memcpy(sealed, &number, sizeof number);
		(void)crypto_secretbox_easy(sealed + sizeof number, ticket.at, ticket.len,
					    nonce, users->key);
	}
	return (struct cell_entry){ VALUE_TICKET, (const char *)sealed,
				    SEAL_BYTES + ticket.len };
}

int user_tell(struct users *users, struct user_call *ret_user, struct cell_call *call,
	      struct frame_metadata *metadata)
{
	const struct cell_entries values = cell_call_values(call);
	const char *user = auth_user(call), *const * grants;
	const char *name = auth_name(call), *email = auth_email(call);
	struct cell_error *err = cell_error_slot(call);
	struct cell_bytes encoded;
	struct cell_entry *all;
	size_t n;
	int r;

	*ret_user = (struct user_call){ .call = call };
	if (!user && !call->ticket && !values.n)
		return 0;
	grants = call_grants(call);
	all = cell_arena_calloc(cell_arena(call), values.n + strings_count(grants) + 4,
				sizeof *all);
	if (!all)
		return no_memory(err, "a call's values");
	n = others_copy(values, all);
	if (user)
		all[n++] = (struct cell_entry){ VALUE_USER, user, strlen(user) };
	if (name)
		all[n++] = (struct cell_entry){ VALUE_NAME, name, strlen(name) };
	if (email)
		all[n++] = (struct cell_entry){ VALUE_EMAIL, email, strlen(email) };
	for (; *grants; grants++)
		all[n++] = (struct cell_entry){ VALUE_GRANT, *grants, strlen(*grants) };
	if (call->ticket) {
		ret_user->number = ++users->n_sealed;
		all[n] = seal(users, ret_user->number, *call->ticket, cell_arena(call));
		if (!all[n++].value)
			return no_memory(err, "a ticket");
	}
	r = entries_encode(&encoded, (struct cell_bytes){ 0 }, NULL,
			   (struct cell_entries){ all, n }, ENTRIES_VALUES, cell_arena(call),
			   err);
	if (r < 0)
		return cell_wrap(err, r, "the call's values and its user");
	metadata->values = encoded.len ? encoded.at : NULL;
	metadata->values_len = encoded.len;
	return 0;
}

void user_stream_begin(struct users *users, struct user_call *user)
{
	if (user->number)
		list_append(&users->streams, &user->node);
}

void user_stream_end(struct user_call *user)
{
	if (user->number)
		list_unlink(&user->node);
}

/* --- from the program ----------------------------------------------------------------- */

/* The ticket in SEALED, or its successor. It is not longer than SEALED; empty if none. */
static struct cell_bytes unseal(const struct users *users, const struct cell_entry *sealed,
				struct cell_arena *arena)
{
	uint8_t nonce[crypto_secretbox_NONCEBYTES] = { 0 };
	uint8_t *ticket =
		sealed->len > SEAL_BYTES ? cell_arena_alloc(arena, sealed->len) : NULL;
	uint64_t number;

	if (!ticket)
		return (struct cell_bytes){ 0 };
	memcpy(&number, sealed->value, sizeof number);
	memcpy(nonce, &number, sizeof number);
	if (crypto_secretbox_open_easy(ticket, (const uint8_t *)sealed->value + sizeof number,
				       sealed->len - sizeof number, nonce, users->key) < 0)
		return (struct cell_bytes){ 0 };
	for (const struct list *at = users->streams.next; at != &users->streams;
	     at = at->next) {
		const struct user_call *stream = list_entry(at, struct user_call, node);
		const struct cell_bytes *newest = stream->call->ticket;

		if (stream->number == number && newest && newest->len <= sealed->len)
			return *newest;
	}
	return (struct cell_bytes){ .at = ticket, .len = sealed->len - SEAL_BYTES };
}

/* Whether METADATA has changed. It may then point into ARENA. */
static bool metadata_edit(const struct users *users, struct frame_metadata *metadata,
			  bool with_ticket, struct cell_arena *arena)
{
	struct cell_bytes encoded = { .at = metadata->values, .len = metadata->values_len };
	struct cell_bytes ticket = { 0 };
	struct cell_entries values, rest;
	const struct cell_entry *sealed;
	struct cell_entry *others;

	if (!encoded.len || !memmem(encoded.at, encoded.len, "cell-", strlen("cell-")) ||
	    entries_check(encoded, ENTRIES_VALUES, NULL) < 0 ||
	    entries_decode(&values, encoded, arena, NULL) < 0 ||
	    !(others = cell_arena_calloc(arena, values.n, sizeof *others)))
		return false;
	rest = (struct cell_entries){ others, others_copy(values, others) };
	if (entries_encode(&encoded, (struct cell_bytes){ 0 }, NULL, rest, ENTRIES_VALUES,
			   arena, NULL) < 0)
		return false;
	sealed = cell_entries_find(values, VALUE_TICKET);
	if (sealed && with_ticket)
		ticket = unseal(users, sealed, arena);
	metadata->values = encoded.len ? encoded.at : NULL;
	metadata->values_len = encoded.len;
	metadata->ticket = ticket.at;
	metadata->ticket_len = ticket.len;
	return true;
}

void user_pass_on(const struct users *users, struct frame *header, uint8_t *body,
		  bool with_ticket)
{
	cell_cleanup(cell_arena_deinit) struct cell_arena arena = { 0 };
	struct frame_metadata metadata;
	size_t old_size, size;
	uint8_t *block;

	if (frame_metadata_decode(&metadata, &old_size, body, header->length, NULL) < 0 ||
	    !metadata_edit(users, &metadata, with_ticket, &arena))
		return;
	/* An empty block is its size alone. */
	size = frame_metadata_size(&metadata) ?: sizeof(uint16_t);
	block = cell_arena_calloc(&arena, size, 1);
	if (!block || size > old_size)
		return;
	(void)frame_metadata_encode(&metadata, block);
	memcpy(body, block, size);
	memmove(body + size, body + old_size, header->length - old_size);
	header->length -= (uint32_t)(old_size - size);
	header->total -= (uint32_t)(old_size - size);
}

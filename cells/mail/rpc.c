/* The service Mail. It only stores, so a caller's outbox never waits for the mail server. */
#include "client/check.h"
#include "mailer.h"
#include "privacy.h"

#include <cell/cell.h>
#include <cell/internal/encode.h>
#include <cell/internal/table/hints.h>
#include <sodium.h>

#define PREVIEW_BYTES 1000

struct submission {
	const struct store *store;
	struct entry entry;
	struct cell_bytes message;
	cell_time created; /* before any wait, so mails of one caller keep their order */
	bool is_forgotten;
};

/* A repeat has the same caller, key and content. NULL without memory. */
static const char *id_make(struct cell_call *call, struct cell_bytes message)
{
	const char *caller = cell_call_peer(call)->cell;
	uint8_t hash[crypto_generichash_BYTES];
	crypto_generichash_state state;
	char id[MAIL_ID_LEN + 1];
	size_t key_len;
	const uint8_t *key = cell_call_idempotency_key(call, &key_len);

	if (key) {
		(void)crypto_generichash_init(&state, NULL, 0, sizeof hash);
		(void)crypto_generichash_update(&state, (const uint8_t *)caller,
						strlen(caller) + 1);
		(void)crypto_generichash_update(&state, key, key_len);
		(void)crypto_generichash_update(&state, message.at, message.len);
		(void)crypto_generichash_final(&state, hash, sizeof hash);
	} else {
		randombytes_buf(hash, sizeof hash);
	}
	return cell_arena_strdup(cell_arena(call),
				 sodium_bin2hex(id, sizeof id, hash, MAIL_ID_LEN / 2));
}

static void recipients_add(struct entry *entry, const struct mail_address *list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!entry_has_recipient(entry, list[i].address))
			entry->recipients[entry->summary.n_recipients++].address =
				list[i].address;
}

static const char *preview_make(struct cell_call *call, const char *text)
{
	size_t len = strnlen(text, PREVIEW_BYTES);

	while ((text[len] & 0xc0) == 0x80) /* inside a character */
		len--;
	return cell_arena_strndup(cell_arena(call), text, len);
}

static int submission_make(struct submission *it, struct cell_call *call,
			   const struct mail_message *in, const struct mail_server *server)
{
	struct entry *entry = &it->entry;

	it->message = message_encode(cell_arena(call), &mail_message_type, in);
	entry->recipients =
		cell_arena_calloc(cell_arena(call), in->n_to + in->n_cc + in->n_bcc + 1,
				  sizeof *entry->recipients);
	entry->summary = (struct mail_summary){
		.id = id_make(call, it->message),
		.created_us = it->created,
		.program = cell_call_peer(call)->cell,
		.subject = in->subject,
		.recipients = entry->recipients,
		.size_bytes = it->message.len,
		.about = in->about,
	};
	if (!it->message.at || !entry->recipients || !entry->summary.id)
		return no_memory(cell_error_slot(call), "a mail");
	if (it->is_forgotten) {
		entry->summary.n_recipients = 1;
		entry_reset(entry, MAIL_STATE_FORGOTTEN);
		return 0;
	}
	recipients_add(entry, in->to, in->n_to);
	recipients_add(entry, in->cc, in->n_cc);
	recipients_add(entry, in->bcc, in->n_bcc);
	entry->summary.to = entry->recipients[0].address;
	if (*server->url) {
		entry_reset(entry, MAIL_STATE_WAITING);
	} else {
		entry_reset(entry, MAIL_STATE_MAILBOX);
		entry->summary.preview = preview_make(call, in->text);
	}
	return *in->about ? privacy_seal_message(call, in, &it->message) : 0;
}

static int submission_store(struct cell_call *call, void *userdata)
{
	const struct submission *it = userdata;
	const int err =
		store_get(it->store, call, it->entry.summary.id, &(struct entry){ 0 });

	if (err != CELL_NOT_FOUND)
		return err;
	return store_add(it->store, call, &it->entry, it->message);
}

static int receive(struct cell_call *call, struct mail_message *message,
		   bool *ret_is_forgotten)
{
	const int err = privacy_receive(call, message, ret_is_forgotten);

	if (err || *ret_is_forgotten)
		return err;
	return cell_mail_check(message, cell_error_slot(call));
}

static int check(struct cell_call *call, void *, const struct mail_message *in)
{
	struct mail_message message = *in;

	return receive(call, &message, &(bool){ false });
}

static int submit(struct cell_call *call, void *self, const struct mail_message *in,
		  struct mail_receipt *out)
{
	struct mailer *mailer = self;
	struct submission it = { .store = &mailer->store, .created = cell_time_now() };
	struct mail_server server;
	struct mail_message message = *in;
	int err = receive(call, &message, &it.is_forgotten) ?: queue_open(mailer, call);

	if (err)
		return err;
	err = store_get_server(it.store, call, &server);
	if (err)
		return err;
	err = submission_make(&it, call, &message, &server);
	if (err)
		return err;
	out->id = it.entry.summary.id;
	return cell_atomically(causal_call(call), submission_store, &it);
}

const struct mail_handlers mailer_rpc = { .send = submit, .check = check };

#include "entry.h"

#include "../package/package.h"
#include "../package/version.h"
#include "../trust/key.h"

#include <string.h>

static const char *const actions[] = {
	[ENTRY_RELEASE] = "release", [ENTRY_YANK] = "yank", [ENTRY_UNYANK] = "unyank",
	[ENTRY_MOVE] = "move",       [ENTRY_KEY] = "key",   [ENTRY_RETIRE] = "retire",
};

const char *entry_statement(const struct entry *entry)
{
	struct strings parts = { 0 };

	fields_add(&parts, "action", actions[entry->action]);
	fields_add(&parts, "package", entry->package.name);
	fields_add(&parts, "after", entry->after);
	fields_add_number(&parts, "time", entry->time_s);
	switch (entry->action) {
	case ENTRY_RELEASE:
		fields_add(&parts, "address", entry->package.address);
		listing_add_description(&parts, &entry->package);
		listing_add_release(&parts, &entry->release);
		break;
	case ENTRY_YANK:
	case ENTRY_UNYANK:
		fields_add(&parts, "version", entry->release.version);
		fields_add(&parts, "reason", entry->release.yank_reason);
		break;
	case ENTRY_MOVE: fields_add(&parts, "address", entry->package.address); break;
	case ENTRY_KEY:
	case ENTRY_RETIRE:
		fields_add(&parts, "key", entry->key.key);
		fields_add_number(&parts, "expires", entry->key.expires_at_s);
		break;
	}
	return strings_join(&parts, "");
}

const char *entry_format(const struct entry *entry)
{
	return string_format("%s%ssigner %s\n", entry_statement(entry), entry->signature,
			     entry->signer);
}

const char *entry_title(const struct entry *entry)
{
	const char *title =
		string_format("%s %s", actions[entry->action], entry->package.name);

	return entry->release.version ? string_format("%s %s", title, entry->release.version)
				      : title;
}

static enum entry_action take_action(struct fields *fields)
{
	const char *word = fields_require(fields, "action", text_is_printable);

	for (enum entry_action action = 0; action <= ENTRY_RETIRE; action++)
		if (!strcmp(word, actions[action]))
			return action;
	fields->fault = "action";
	return ENTRY_RELEASE;
}

static void take_change(struct fields *fields, struct entry *entry)
{
	switch (entry->action) {
	case ENTRY_RELEASE:
		entry->package.address = fields_require(fields, "address", text_is_printable);
		listing_take_description(fields, &entry->package);
		listing_take_release(fields, &entry->release);
		break;
	case ENTRY_YANK:
	case ENTRY_UNYANK:
		entry->release.version = fields_require(fields, "version", version_is_valid);
		if (entry->action == ENTRY_YANK)
			entry->release.yank_reason =
				fields_optional(fields, "reason", text_is_printable);
		break;
	case ENTRY_MOVE:
		entry->package.address = fields_require(fields, "address", text_is_printable);
		break;
	case ENTRY_KEY:
	case ENTRY_RETIRE:
		entry->key.key = fields_require(fields, "key", trust_key_is_valid);
		if (entry->action == ENTRY_KEY)
			entry->key.expires_at_s = fields_number(fields, "expires", false);
		break;
	}
}

static const char *take_signature(struct fields *fields)
{
	const char *start = fields->at;
	const char *end = NULL;

	if (fields_skip(fields, SIGNATURE_BEGIN))
		end = memmem(start, (size_t)(fields->end - start), SIGNATURE_END "\n",
			     strlen(SIGNATURE_END "\n"));
	if (!end || memchr(start, '\0', (size_t)(end - start))) {
		fields->fault = fields->fault ?: "signature";
		return "";
	}
	fields->at = end + strlen(SIGNATURE_END "\n");
	return string_copy_n(start, (size_t)(fields->at - start));
}

int entry_parse(struct fields *fields, struct entry *ret_entry, struct cell_error *err)
{
	struct entry entry = { .action = take_action(fields) };

	entry.package.name = fields_require(fields, "package", package_name_is_valid);
	entry.after = fields_optional(fields, "after", text_is_hash);
	entry.time_s = fields_number(fields, "time", true);
	take_change(fields, &entry);
	entry.signature = take_signature(fields);
	entry.signer = fields_require(fields, "signer", trust_key_is_valid);
	if (fields->fault)
		return cell_fail(err, CELL_DATA_LOSS, "its %s is missing or invalid",
				 fields->fault);
	*ret_entry = entry;
	return 0;
}

/* An entry has one spelling, so the statement that we write is the one that we read. */
int entry_verify(const struct entry *entry, struct cell_error *err)
{
	const char *statement = entry_statement(entry);
	const char *signer;
	int r = sshsig_verify(entry->signature, ENTRY_NAMESPACE, statement, strlen(statement),
			      &signer, err);

	if (r == 0 && strcmp(signer, entry->signer) != 0)
		r = cell_fail(err, CELL_UNAUTHENTICATED, "another key made it");
	return r < 0 ? cell_wrap(err, r, "bad signature") : 0;
}

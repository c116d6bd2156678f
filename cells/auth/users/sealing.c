#include "inside.h"

#include <cell/personal.h>
#include <sodium.h>
#include <string.h>

/* The setting has an envelope of this subject, which nobody can forget. See auth.facts. */
#define PROOF_SUBJECT "auth/cell_sealing:1"
#define HASH_STORE    "auth"

static const struct signup_row setting_default = {
	.name = "sealing", .state = SEALING_OFF, .url = "", .link_path = ""
};

static struct cell_bytes bytes_of(const char *text)
{
	return (struct cell_bytes){ .at = (const uint8_t *)text, .len = strlen(text) };
}

int sealing_get(struct cell_call *call, enum sealing *ret_sealing)
{
	struct signup_row row = setting_default;
	struct cell_bytes proof;
	int err = cell_table_get(call, &signup_table, 0, &row, &row);

	if (err && err != CELL_NOT_FOUND)
		return err;
	*ret_sealing = row.state;
	if (row.state == SEALING_OFF)
		return 0;
	/* A node with other keys would find no address, and give it a second account. */
	return cell_personal_open(call, bytes_of(row.url), &proof);
}

int sealing_set(struct cell_call *call, enum sealing sealing)
{
	struct signup_row row = setting_default;
	struct cell_bytes proof;
	int err = cell_personal_seal(call, PROOF_SUBJECT, 0, bytes_of(""), &proof);

	if (err)
		return err;
	row.state = sealing;
	row.url = (const char *)proof.at;
	return cell_table_put(call, &signup_table, &row);
}

int account_about(struct cell_call *call, const char *user, const char **ret_about)
{
	enum sealing sealing;
	const char *about = "";
	int err = sealing_get(call, &sealing);

	if (err)
		return err;
	if (sealing != SEALING_OFF)
		about = cell_arena_printf(cell_arena(call), ACCOUNT_KIND ":%s", user);
	if (!about)
		return out_of_memory(call);
	*ret_about = about;
	return 0;
}

int account_renew(struct cell_call *call, const char *user)
{
	struct cell_bytes unused;
	const char *about = "";
	int err = account_about(call, user, &about);

	if (err || !*about)
		return err;
	return cell_personal_seal(call, about, CELL_PERSONAL_NEW, bytes_of(""), &unused);
}

static int forgotten_refuse(struct cell_call *call)
{
	return cell_refuse(call, CELL_NOT_FOUND, "the account is forgotten");
}

int account_seal(struct cell_call *call, const char *user, const char *text,
		 const char **ret_stored)
{
	struct cell_bytes stored = bytes_of(text);
	const char *about = "";
	int err = account_about(call, user, &about);

	if (err)
		return err;
	if (is_sealed(text))
		return cell_refuse(call, CELL_INVALID_ARGUMENT,
				   "the text looks like a sealed value");
	if (*about)
		err = cell_personal_seal(call, about, 0, stored, &stored);
	if (err == CELL_FAILED_PRECONDITION)
		return forgotten_refuse(call);
	if (!err)
		*ret_stored = (const char *)stored.at;
	return err;
}

int account_open(struct cell_call *call, const char *stored, const char **ret_text)
{
	struct cell_bytes text = bytes_of(stored);
	int err = is_sealed(stored) ? cell_personal_open(call, text, &text) : 0;

	if (err)
		return err;
	if (!text.at)
		return forgotten_refuse(call);
	*ret_text = (const char *)text.at;
	return 0;
}

int address_index(struct cell_call *call, const char *email, const char **ret_index)
{
	uint8_t hash[CELL_PERSONAL_HASH_BYTES];
	char hex[2 * sizeof hash + 1];
	enum sealing sealing;
	int err = sealing_get(call, &sealing);

	if (err)
		return err;
	if (sealing == SEALING_OFF) {
		*ret_index = email;
		return 0;
	}
	err = cell_personal_hash(call, HASH_STORE, "email", bytes_of(email), hash);
	if (err)
		return err;
	sodium_bin2hex(hex, sizeof hex, hash, sizeof hash);
	*ret_index = cell_arena_strdup(cell_arena(call), hex);
	return *ret_index ? 0 : out_of_memory(call);
}

bool is_sealed(const char *stored)
{
	return cell_personal_peek(bytes_of(stored), &(struct cell_personal_label){ 0 });
}

#include "keyring.h"

#include "../base/disk.h"
#include "../base/home.h"

#include <cell/cell.h>
#include <cell/internal/fd.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#define KEY_FILE_MAX (64 * 1024)

int keyring_read_key(const char *argument, const char **ret_key, struct cell_error *err)
{
	size_t len;
	char *text;
	int r;

	/* A key comes first: no file of that name may stand in for it. */
	r = public_key_parse(argument, ret_key, err);
	if (r == 0 || (!path_exists(argument) && strpbrk(argument, ": ")))
		return r;
	*err = (struct cell_error){ 0 };
	r = path_read_text(argument, KEY_FILE_MAX, memory_arena(), &text, &len, err);
	if (r < 0)
		return r;
	r = public_key_parse(text, ret_key, err);
	return r < 0 ? cell_wrap(err, r, "%s", argument) : 0;
}

int keyring_read(struct trust_list *ret, struct cell_error *err)
{
	return trust_read(ret, memory_arena(), err);
}

static bool entry_matches(const struct trust_entry *entry, const char *which)
{
	return (*which && strcmp(entry->name, which) == 0) ||
	       strcmp(entry->key, which) == 0 ||
	       strcmp(public_key_fingerprint(entry->key), which) == 0;
}

/* Add the keys of LIST that match WHICH to KEYS, and all other lines to LINES. */
static void split(const struct trust_list *list, const char *which, struct strings *keys,
		  struct strings *lines)
{
	char *rest = string_copy(*list->text ? list->text : TRUST_HEADER);
	size_t next = 0;

	/* A key goes even from the lines that list it under another name. */
	for (size_t i = 0; i < list->n_entries; i++)
		if (entry_matches(&list->entries[i], which) &&
		    !strings_has(keys, list->entries[i].key))
			strings_add(keys, list->entries[i].key);
	for (unsigned number = 1; rest && *rest; number++) {
		const char *line = strsep(&rest, "\n");
		bool is_entry = next < list->n_entries && list->entries[next].line == number;

		if (!is_entry || !strings_has(keys, list->entries[next].key))
			strings_add(lines, line);
		next += is_entry;
	}
}

/* Move the keys that match WHICH to KEYS, and add LINE, which may be NULL. Comments stay. */
static int rewrite(const char *which, const char *line, struct strings *keys,
		   struct cell_error *err)
{
	cell_cleanup(fd_close) int lock = -1;
	struct strings lines = { 0 };
	struct trust_list list;
	const char *text;
	int r = path_lock(home_config("trust.lock"), &lock, err);

	if (r == 0)
		r = keyring_read(&list, err);
	if (r < 0)
		return r;
	split(&list, which, keys, &lines);
	if (line)
		strings_add(&lines, line);
	else if (keys->n == 0)
		return cell_fail(
			err, CELL_NOT_FOUND,
			"no trusted key matches '%s'; see `cell registry trust list`", which);
	strings_add(&lines, "");
	text = strings_join(&lines, "\n");
	if (strlen(text) > TRUST_LIST_MAX)
		return cell_fail(err, -EFBIG, "%s would pass its limit of %d bytes",
				 list.path, TRUST_LIST_MAX);
	return path_write(list.path, text, strlen(text), err);
}

int keyring_add(const char *name, const char *key, struct cell_error *err)
{
	if (!*name || !trust_name_is_valid(name))
		return cell_fail(err, CELL_INVALID_ARGUMENT,
				 "a key's name is one line of UTF-8, of 1 to %d bytes, "
				 "with no space at either end",
				 TRUST_NAME_MAX);
	return rewrite(key, string_format("%s %s", key, name), &(struct strings){ 0 }, err);
}

int keyring_remove(const char *which, struct strings *ret_keys, struct cell_error *err)
{
	struct cell_error ignored;

	/* A key may come in any spelling. */
	(void)public_key_parse(which, &which, &ignored);
	*ret_keys = (struct strings){ 0 };
	return rewrite(which, NULL, ret_keys, err);
}

static bool user_agrees(const char *key, const char *what)
{
	const char *fingerprint = public_key_fingerprint(key);
	char answer[128];

	/* Text typed before the question is no answer to it. */
	(void)tcflush(STDIN_FILENO, TCIFLUSH);
	fprintf(stderr,
		"%s is signed by a key that you do not trust yet:\n"
		"    %s\n"
		"Compare this fingerprint with the publisher's. Code signed by it may run here.\n"
		"Trust this key (yes/no/fingerprint)? ",
		what, fingerprint);
	if (!fgets(answer, sizeof answer, stdin))
		return false;
	answer[strcspn(answer, "\r\n")] = '\0';
	return strcasecmp(answer, "yes") == 0 || strcasecmp(answer, "y") == 0 ||
	       strcmp(answer, fingerprint) == 0;
}

int keyring_require(const char *key, const char *what, struct cell_error *err)
{
	struct trust_list list;
	int r = keyring_read(&list, err);

	if (r < 0 || trust_find(&list, key))
		return r;
	if (!trust_key_is_valid(key))
		return cell_fail(err, CELL_INVALID_ARGUMENT, "%s has no valid signer", what);
	if (isatty(STDIN_FILENO) && isatty(STDERR_FILENO) && user_agrees(key, what))
		return keyring_add(string_format("signer of %.100s", what), key, err);
	return cell_fail(err, CELL_PERMISSION_DENIED,
			 "%.40s: you do not trust its key %s; if you do: "
			 "cell registry trust add NAME %s",
			 what, public_key_fingerprint(key), key);
}

int keyring_mark(const char *manifest, const char *key, struct cell_error *err)
{
	const char *text = string_format("%s\n", key);

	return path_write(string_format("%s" TRUST_SIGNER_SUFFIX, manifest), text,
			  strlen(text), err);
}

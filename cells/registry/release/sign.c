#include "sign.h"

#include "../base/disk.h"
#include "../base/home.h"
#include "../git/git.h"
#include "../git/process.h"
#include "../trust/key.h"
#include "../base/text.h"

#include <cell/cell.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIGNATURE_MAX_BYTES 16384

const char *sign_default_key(const char *folder)
{
	const char *format = git_setting(folder, "gpg.format");
	const char *key = format && !strcmp(format, "ssh")
				  ? git_setting(folder, "user.signingKey")
				  : NULL;

	return key ?: string_format("%s/.ssh/id_ed25519", getenv("HOME") ?: "");
}

static int find_key_file(const char *key, const char *scratch, const char **ret_path,
			 struct cell_error *err)
{
	const char *line = text_after(key, "ssh-ed25519 ") ? key : text_after(key, "key::");

	if (!line && !path_exists(key))
		return cell_fail(
			err, -ENOENT,
			"no signing key; use --key, or run: ssh-keygen -t ed25519 -f %s",
			text_quote(key));
	*ret_path = line ? string_format("%s/key.pub", scratch) : key;
	return line ? path_write(*ret_path, line, strlen(line), err) : 0;
}

static bool agent_has(const char *fingerprint)
{
	struct process process = { .argv = (const char *[]){ "ssh-add", "-l", NULL },
				   .input = "" };

	return process_call(&process, NULL) == 0 && strstr(process.output, fingerprint);
}

/* ssh-keygen takes the private half from an agent, from PATH, or from PATH without ".pub". */
static int check_private_half(const char *path, const char *fingerprint,
			      struct cell_error *err)
{
	const char *suffix = strrchr(path, '.');
	struct cell_error ignored;
	const char *public;
	struct stat file;
	char *text;
	size_t len;

	if (agent_has(fingerprint))
		return 0;
	if (suffix && !strcmp(suffix, ".pub"))
		path = string_copy_n(path, (size_t)(suffix - path));
	if (stat(path, &file) < 0 ||
	    path_read(path, SIGNATURE_MAX_BYTES, memory_arena(), &text, &len, NULL) < 0 ||
	    public_key_parse(text, &public, &ignored) == 0)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"no ssh agent has the key %s; add it with ssh-add, or give its private file with --key",
			fingerprint);
	if (file.st_uid == getuid() && (file.st_mode & (S_IRWXG | S_IRWXO)))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "ssh refuses a key that others can read (run: chmod 600 %s)",
				 text_quote(path));
	return 0;
}

int sign_check_key(const char *key, const char **ret_fingerprint, struct cell_error *err)
{
	cell_cleanup(path_removep) const char *scratch = NULL;
	const char *argv[] = { "ssh-keygen", "-l", "-f", NULL, NULL };
	struct process process = { .argv = argv, .input = "" };
	const char *fingerprint, *type;
	int r = folder_create_temporary(home_cache("tmp"), &scratch, err);

	if (r == 0)
		r = find_key_file(key, scratch, &argv[3], err);
	if (r == 0)
		r = process_call(&process, err);
	if (r < 0)
		return r;
	/* "BITS FINGERPRINT COMMENT (TYPE)" */
	type = strrchr(process.output, '(') ?: "";
	(void)strsep(&process.output, " ");
	fingerprint = strsep(&process.output, " ");
	if (!fingerprint || !text_after(type, "(ED25519)"))
		return cell_fail(
			err, CELL_UNAUTHENTICATED,
			"the key is not ssh-ed25519; make one with `ssh-keygen -t ed25519`, or choose another with --key: %s",
			key);
	*ret_fingerprint = fingerprint;
	return check_private_half(argv[3], fingerprint, err);
}

/* The text goes through a file, which leaves stdin free for a passphrase. */
static int run_ssh_keygen(const char *key_file, const char *space, const char *text,
			  const char *scratch, char **ret_signature, struct cell_error *err)
{
	const char *path = string_format("%s/text", scratch);
	const char *argv[] = { "ssh-keygen", "-q",     "-Y", "sign", "-n", space,
			       "-f",         key_file, "--", path,   NULL };
	size_t len;
	int r = path_write(path, text, strlen(text), err);

	if (r == 0)
		r = process_call(&(struct process){ .argv = argv }, err);
	return r < 0 ? r
		     : path_read(string_format("%s.sig", path), SIGNATURE_MAX_BYTES,
				 memory_arena(), ret_signature, &len, err);
}

int sign_text(const char *key, const char *space, const char *text,
	      const char **ret_signature, const char **ret_signer, struct cell_error *err)
{
	cell_cleanup(path_removep) const char *scratch = NULL;
	const char *key_file = NULL;
	char *signature;
	int r = folder_create_temporary(home_cache("tmp"), &scratch, err);

	if (r == 0)
		r = find_key_file(key, scratch, &key_file, err);
	if (r == 0)
		r = run_ssh_keygen(key_file, space, text, scratch, &signature, err);
	if (r == 0)
		r = sshsig_verify(signature, space, text, strlen(text), ret_signer, err);
	if (r == 0)
		*ret_signature = signature;
	return r;
}

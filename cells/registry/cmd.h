/* The verbs of `cell registry`. Each is in its cmd_VERB.c, and has a row in cmd.c. */
#pragma once

#include <cell/internal/command.h>

/* The options of all verbs. */
struct options {
	bool is_offline;
	bool is_locked;
	bool is_lock_only;
	bool is_global;
	bool grants;
	const char *index;
	const char *name;
	const char *package;
	const char *node;
	const char *key;
	const char *address;
	const char *push_address;
	const char *reason;
	const char *expires;
	const char *manifest;
	bool lists_files;
	bool is_dry_run;
	bool rebuilds;
	bool refreshes;
	bool undoes;
	bool creates;
	bool forgets;
};

struct registry_verb {
	struct opts_command table;
	/* Returns 0, or an error whose text is in command->error. */
	int (*run)(struct command *command, const struct options *options);
};

extern const struct registry_verb search_verb, show_verb, index_verb;
extern const struct registry_verb install_verb, update_verb, remove_verb, list_verb;
extern const struct registry_verb why_verb, prepare_verb, vendor_verb, verify_verb;
extern const struct registry_verb init_verb, publish_verb, yank_verb, key_verb;
extern const struct registry_verb trust_verb, bundle_verb, bundles_verb, share_verb;

/* Completes the first argument of `trust`. */
opts_offer_fn trust_offer;

#define OPTION_OFFLINE                                                                       \
	{                                                                                    \
		0, "offline", OPTS_FLAG, offsetof(struct options, is_offline),               \
			.help = "use only what has been fetched before"                      \
	}

#define OPTION_REFRESH                                                                       \
	{                                                                                    \
		0, "refresh", OPTS_FLAG, offsetof(struct options, refreshes),                \
			.help = "fetch the indexes, however recent your copies are"          \
	}

#define OPTION_ONLY_INDEX                                                                    \
	{                                                                                    \
		0, "index", OPTS_TEXT, offsetof(struct options, index), "NAME",              \
			.help = "use only this index"                                        \
	}

#define OPTION_NODE                                                                          \
	{                                                                                    \
		0, "node", OPTS_TEXT, offsetof(struct options, node), "NODE",                \
			.help = "use what this node shares, and no index of your own"        \
	}

#define OPTION_KEY                                                                           \
	{                                                                                    \
		0, "key", OPTS_TEXT, offsetof(struct options, key), "FILE",                  \
			"sign with this ssh key (git's; else ~/.ssh/id_ed25519)",            \
			.words = OPTS_FILE                                                   \
	}

struct indexes;

/* Open the indexes as --index, --offline and --refresh say, and print their warnings. */
int verb_open_indexes(struct command *command, const struct options *options,
		      struct indexes *ret_indexes);

/* The file oidc.conf: one section for each issuer. See cell-oidc(7). Pure. */
#pragma once

#include <cell/arena.h>
#include <cell/error.h>
#include <cell/internal/inifile.h>
#include <stdint.h>

#define OIDC_NAME_MAX 32
/* The end of the name that GitHub gives itself as an issuer. */
#define GITHUB_PATH "/login/oauth"

/* A user whose claims have VALUE gets ROLE. The value "*" is every user's. */
struct oidc_mapping {
	const char *role, *value;
};

enum oidc_kind { OIDC_STANDARD, OIDC_GITHUB };

struct oidc_settings {
	const char *name, *url;
	enum oidc_kind kind;
	const char **audiences;     /* of bearer tokens; without any, none is accepted */
	const char *audience_claim; /* NULL: aud */
	const char **tenants;       /* of Entra ID: GUIDs */
	size_t n_audiences, n_tenants;
	const char *client_id, *client_secret; /* without an id, browsers cannot log in */
	const char *client_secret_name;        /* in the cell secret */
	const char *scopes;
	uint64_t session_ns;
	const char **claims; /* those with roles */
	struct oidc_mapping *mappings;
	size_t n_claims, n_mappings;
	unsigned line; /* of the section */
};

struct oidc_conf {
	struct oidc_settings *issuers;
	size_t n_issuers;
	struct inifile_warning warning;
};

/* Read the LEN bytes of TEXT into ARENA. Returns 0, or as inifile_parse(). */
int oidc_conf_parse(struct oidc_conf *ret_conf, const char *path, const char *text,
		    size_t len, struct cell_arena *arena, struct cell_error *err);

/* Whether nobody on the way can change what URL answers: it is HTTPS, or on this machine. */
bool oidc_url_is_safe(const char *url);

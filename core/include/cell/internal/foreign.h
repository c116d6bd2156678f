/*
 * Names of other meshes and of their nodes (cell-mesh(7)). They stand where a node's name
 *can:
 *
 *	mesh:acme            the mesh that was accepted as "acme"
 *	mesh:acme:3fa9c2d1   one of its nodes; the id is the start of the node's key, in hex
 *
 * A member's name has no ':', so no member can have such a name.
 */
#pragma once

#include <stdbool.h>
#include <string.h>

#define FOREIGN_PREFIX   "mesh:"
#define FOREIGN_NAME_MAX 32
#define FOREIGN_ID_LEN   8
/* Bytes of the longest place, with the NUL. */
#define FOREIGN_PLACE_SIZE (sizeof FOREIGN_PREFIX + FOREIGN_NAME_MAX + 1 + FOREIGN_ID_LEN)
#define FOREIGN_NAME_RULE  "a-z first, then a-z, 0-9 and '-', at most 32"

struct foreign_place {
	char mesh[FOREIGN_NAME_MAX + 1];
	char id[FOREIGN_ID_LEN + 1]; /* "" = any node */
};

/* Whether PLACE is meant to be in another mesh. It may still be misspelled. */
static inline bool foreign_has_prefix(const char *place)
{
	return strncmp(place, FOREIGN_PREFIX, sizeof FOREIGN_PREFIX - 1) == 0;
}

/* The length of the mesh's name at the start of TEXT; 0 if there is none. */
static inline size_t foreign_name_len(const char *text)
{
	size_t len = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789-");

	return *text >= 'a' && len <= FOREIGN_NAME_MAX ? len : 0;
}

static inline bool foreign_name_is_valid(const char *name)
{
	size_t len = foreign_name_len(name);

	return len && !name[len];
}

/* False if TEXT has neither of the two forms. */
static inline bool foreign_parse(struct foreign_place *ret_place, const char *text)
{
	const char *name, *id;
	size_t len;

	if (!foreign_has_prefix(text))
		return false;
	name = text + sizeof FOREIGN_PREFIX - 1;
	len = foreign_name_len(name);
	id = name + len;
	if (!len ||
	    (*id && (*id++ != ':' || strspn(id, "0123456789abcdef") != FOREIGN_ID_LEN ||
		     id[FOREIGN_ID_LEN])))
		return false;
	memset(ret_place, 0, sizeof *ret_place);
	memcpy(ret_place->mesh, name, len);
	memcpy(ret_place->id, id, strlen(id));
	return true;
}

/* Whether PLACE is a whole mesh. */
static inline bool foreign_is_mesh(const char *place)
{
	struct foreign_place parsed;

	return foreign_parse(&parsed, place) && !parsed.id[0];
}

/* Whether PLACE is one node of MESH, which is "mesh:NAME". */
static inline bool foreign_is_node_of(const char *place, const char *mesh)
{
	struct foreign_place parsed;
	size_t len = strlen(mesh);

	return foreign_parse(&parsed, place) && foreign_is_mesh(mesh) &&
	       strncmp(place, mesh, len) == 0 && place[len] == ':';
}

/* A second cell. Its flags choose its resolvers. */
#include <cell/cell.h>

/* clang-format off */
[[cell::service("stars")]];

struct [[cell::message]] rating { int32_t stars; };

[[cell::handler]]
static int inner(struct cell_call *) { return 0; }

#ifdef RPC
[[http::rpc(public = true)]];
#endif

#ifdef FIELD
struct [[cell::message]] user { uint64_t id; };

[[cell::handler, graphql::field(of = "user", public = true)]]
static int rating(struct cell_call *, const struct user *in, struct rating *out)
{
	out->stars = (int32_t)in->id;
	return 0;
}
#endif

#ifdef RIVAL
struct [[cell::message]] user { bool is_other; };

[[cell::handler, graphql::query(public = true)]]
static int rival(struct cell_call *, struct user *) { return 0; }
#endif

#ifdef ROUTE
[[cell::handler, http::post("/graphql", public = true)]]
static int own(struct cell_call *) { return 0; }
#endif

#ifdef PLAIN
[[cell::handler, http::get("/plain", public = true)]]
static int plain(struct cell_call *) { return 0; }
#endif

#ifdef GUARDED
[[auth::protected]];

[[cell::handler, graphql::query]]
static int closed(struct cell_call *, struct rating *) { return 0; }
#endif

#ifdef OLD
[[cell::handler, graphql::query(public = true)]]
static int older(struct cell_call *, struct rating *out) { out->stars = 1; return 0; }
#endif

#ifdef NEW
[[cell::handler, graphql::query(public = true)]]
static int newer(struct cell_call *, struct rating *out) { out->stars = 2; return 0; }
#endif

#ifdef ECHO
struct [[cell::message]] vote {
	int32_t id;
#ifdef NEW
	int32_t stars;
#endif
};

[[cell::handler, graphql::query(public = true)]]
static int echo(struct cell_call *, const struct vote *in, struct vote *out) { *out = *in; return 0; }
#endif

#ifdef COUNT
[[cell::handler, graphql::query(name = COUNT, public = true)]]
static int count(struct cell_call *, struct rating *out)
{
	static int n;

	out->stars = ++n;
	return 0;
}
#endif

#ifdef RAW
struct [[cell::message]] upload { size_t n_body; [[http::raw]] const uint8_t *body; };

[[cell::handler, graphql::mutation(public = true)]]
static int put(struct cell_call *, const struct upload *) { return 0; }
#endif

#ifdef BODIES
/* Version 2 has comets too, and no longer requires the argument. */
struct [[cell::message]] moon { int32_t stars; };
struct [[cell::message]] comet { int32_t stars; };

struct [[cell::message, cell::oneof, graphql::interface(fields = ["stars"])]] body {
#if BODIES == 1
	enum { BODY_NONE, BODY_MOON } kind;
	union { struct moon moon; };
#else
	enum { BODY_NONE, BODY_MOON, BODY_COMET } kind;
	union { struct moon moon; struct comet comet; };
#endif
};

struct [[cell::message]] orbit {
#if BODIES == 1
	[[graphql::required]]
#endif
	int32_t n;
};

[[cell::handler, graphql::query(public = true)]]
static int body(struct cell_call *, const struct orbit *, struct body *out)
{
	*out = (struct body){ .kind = BODIES, .moon.stars = BODIES };
	return 0;
}
#endif

/* Guards and tickets, against a server that is its own cell `auth` (guarded.h). */
#include "child.h"
#include "guarded.h"

#include "libcell/call/callstate.h"

#include <cell/internal/raw.h>
#include <signal.h>

#include "test.h"

#define MINUTE_MS      60000
#define OK(expression) ck_assert_ok(expression, cell_error(call))
#define REFUSED(status, why, expression)                                                     \
	do {                                                                                 \
		ck_assert_int_eq(expression, status);                                        \
		ck_assert_has(cell_error(call)->text, why);                                  \
	} while (0)
#define ASK(...)  (&(struct guarded_ask){ __VA_ARGS__ })
#define TELL(...) OK(guarded_tell(call, &(struct guarded_order){ __VA_ARGS__ }, &who))

static struct cell_call *call;
static struct guarded_who who;
static uint64_t serial;
static pid_t pid;

static void start(void)
{
	call = guarded_start(&pid);
}

static void stop(void)
{
	cell_close(call);
	ck_assert_int_eq(kill(pid, SIGTERM), 0);
	ck_assert_exited(child_wait(pid), 0);
}

static struct cell_bytes ticket_for(const char *user, const char *grant, uint64_t life_ms)
{
	return guarded_sign(call, (struct ticket_claims){ .serial = ++serial,
							  .expires_ms = life_ms,
							  .user = user,
							  .n_grants = grant != NULL,
							  .grants = &grant });
}

static struct cell_call *as(const char *user, const char *grant)
{
	return guarded_with(call, ticket_for(user, grant, MINUTE_MS));
}

static struct cell_stream *follow(struct cell_call *user)
{
	static struct cell_ref ref = CELL_REF("guarded");
	struct cell_stream *stream = cell_stream_open(user, &ref, &guarded_methods[6], NULL);

	ck_assert_str_eq(guarded_methods[6].name, "Follow");
	return stream;
}

static bool is_answered(struct cell_stream *stream)
{
	const struct guarded_who *item = cell_stream_send(stream, ASK(.name = "")) == 0
						 ? cell_stream_recv(stream)
						 : NULL;

	return item && strcmp(item->user, "ada") == 0;
}

static int end_of(struct cell_stream *stream)
{
	ck_assert_ptr_null(cell_stream_recv(stream));
	return cell_stream_end(stream, NULL);
}

TEST_DEFAULTS(.before = start, .after = stop, .timeout_s = 60);

TEST(a_guard_needs_a_user_unless_it_is_optional)
{
	REFUSED(CELL_UNAUTHENTICATED, "Any needs a user", guarded_any(call, ASK(0), &who));
	OK(guarded_any(as("ada", NULL), ASK(0), &who));
	ck_assert_str_eq(who.user, "ada");
	OK(guarded_maybe(call, ASK(0), &who));
	ck_assert_str_eq(who.user, "");
	OK(guarded_maybe(as("bob", NULL), ASK(0), &who));
	ck_assert_str_eq(who.user, "bob");
}

TEST(a_permission_comes_by_itself_or_through_a_role)
{
	struct cell_call *reader = as("bob", "articles:read"), *editor = as("ada", "editor");

	/* The second round finds the tickets verified. */
	for (int i = 0; i < 2; i++) {
		OK(guarded_any(reader, ASK(.may = "articles:write"), &who));
		ck_assert(!who.may);
		REFUSED(CELL_PERMISSION_DENIED, "lacks 'articles:write'",
			guarded_write(reader, ASK(0), &who));
		OK(guarded_write(editor, ASK(.may = "articles:read"), &who));
		ck_assert(who.may);
	}
	OK(guarded_write(as("eve", "articles:write"), ASK(.may = "editor"), &who));
	ck_assert(!who.may);
}

TEST(a_method_adds_to_the_guard_of_its_service)
{
	REFUSED(CELL_UNAUTHENTICATED, "needs a user",
		guarded_staff_enter(call, ASK(0), &who));
	OK(guarded_staff_enter(as("ada", "staff"), ASK(0), &who));
	REFUSED(CELL_PERMISSION_DENIED, "'admin'",
		guarded_staff_fire(as("ada", "staff"), ASK(0), &who));
	REFUSED(CELL_PERMISSION_DENIED, "'staff'",
		guarded_staff_fire(as("ada", "admin"), ASK(0), &who));
}

TEST(only_the_owner_passes_an_owner_guard)
{
	struct cell_call *ada = as("ada", NULL);

	OK(guarded_own(ada, ASK(.name = "ada"), &who));
	REFUSED(CELL_PERMISSION_DENIED, "'name'",
		guarded_own(ada, ASK(.name = "adam"), &who));
	REFUSED(CELL_PERMISSION_DENIED, "'name'", guarded_own(ada, ASK(0), &who));
	OK(guarded_own(as("root", "admin"), ASK(.name = "ada"), &who));
	OK(guarded_own(as("guarded:7", NULL), ASK(.name = "7"), &who));
	REFUSED(CELL_PERMISSION_DENIED, "'name'",
		guarded_own(as("other:7", NULL), ASK(.name = "7"), &who));
}

/* The decoder takes the last of several, and skips a group. */
TEST(an_owner_cannot_hide_a_second_name)
{
	static const char *const requests[] = { "\n\3ada\n\3bob", "\n\3ada\x1b\x1c\n\3bob" };
	static struct cell_ref ref = CELL_REF("guarded");
	const uint8_t *reply;
	size_t len;

	for (size_t i = 0; i < COUNT(requests); i++)
		REFUSED(CELL_PERMISSION_DENIED, "'name'",
			cell_invoke_bytes(as("ada", NULL), &ref, CELL_CHANNEL_APP,
					  "cell.guarded.v1.Guarded/Own",
					  (const uint8_t *)requests[i], strlen(requests[i]),
					  &reply, &len));
}

TEST(no_changed_or_cut_ticket_passes)
{
	const struct cell_bytes good = ticket_for("ada", "editor", MINUTE_MS);
	uint8_t *changed = cell_arena_alloc(cell_arena(call), good.len);

	OK(guarded_maybe(guarded_with(call, good), ASK(0), &who));
	for (size_t i = 0; i < good.len; i++) {
		int r;

		memcpy(changed, good.at, good.len);
		changed[i] ^= 1;
		r = guarded_maybe(guarded_with(call, (struct cell_bytes){ .at = changed,
									  .len = good.len }),
				  ASK(0), &who);
		/* A changed node is one that nobody can ask. */
		ck_assert_msg(r == CELL_UNAUTHENTICATED || r == CELL_UNAVAILABLE,
			      "byte %zu: %d", i, r);
		REFUSED(CELL_UNAUTHENTICATED, "ticket",
			guarded_maybe(guarded_with(call, (struct cell_bytes){ .at = good.at,
									      .len = i }),
				      ASK(0), &who));
	}
}

TEST(a_ticket_must_end_within_five_minutes_and_come_from_this_mesh)
{
	const struct ticket_claims foreign = { .node = "mesh:other",
					       .user = "ada",
					       .expires_ms = MINUTE_MS };

	REFUSED(CELL_UNAUTHENTICATED, "five minutes",
		guarded_any(guarded_with(call, ticket_for("ada", NULL, 6 * MINUTE_MS)),
			    ASK(0), &who));
	REFUSED(CELL_UNAUTHENTICATED, "has expired",
		guarded_any(guarded_with(call, ticket_for("ada", NULL, (uint64_t)-MINUTE_MS)),
			    ASK(0), &who));
	REFUSED(CELL_UNAUTHENTICATED, "malformed",
		guarded_any(guarded_with(call, guarded_sign(call, foreign)), ASK(0), &who));
}

TEST(a_development_node_takes_no_ticket_of_a_test)
{
	const struct ticket_claims unsigned_one = { .node = "", .user = "ada", .expires_ms = MINUTE_MS };

	TELL(.is_development = true);
	REFUSED(CELL_UNAUTHENTICATED, "malformed",
		guarded_any(guarded_with(call, guarded_sign(call, unsigned_one)), ASK(0),
			    &who));
}

TEST(a_ticket_goes_on_only_where_uses_says_so)
{
	OK(guarded_relay(as("ada", NULL), ASK(.name = "near"), &who));
	ck_assert_str_eq(who.user, "ada");
	OK(guarded_relay(as("ada", NULL), ASK(.name = "far"), &who));
	ck_assert_str_eq(who.user, "");
	OK(guarded_relay(as("ada", NULL), ASK(.name = "near", .may = "without"), &who));
	ck_assert_str_eq(who.user, "");
}

TEST(a_revocation_ends_streams_and_later_calls_of_that_ticket_alone)
{
	struct cell_call *other = as("ada", NULL), *ada = as("ada", NULL);
	struct cell_stream *kept = follow(other), *ended = follow(ada);

	ck_assert(is_answered(kept) && is_answered(ended));
	TELL(.revoke = serial);
	REFUSED(CELL_UNAUTHENTICATED, "was revoked", end_of(ended));
	REFUSED(CELL_UNAUTHENTICATED, "was revoked", guarded_any(ada, ASK(0), &who));
	ck_assert(is_answered(kept));
}

TEST(a_process_stops_listening_with_its_last_ticket_and_still_knows_revocations)
{
	struct cell_call *ada = as("ada", NULL);

	OK(guarded_any(ada, ASK(0), &who));
	TELL(.revoke = serial);
	ck_assert_uint_eq(who.watchers, 1);
	while (who.watchers) {
		OK(cell_sleep_ms(call, 5));
		TELL(0);
	}
	REFUSED(CELL_UNAUTHENTICATED, "was revoked", guarded_any(ada, ASK(0), &who));
}

TEST(a_stream_ends_with_its_ticket)
{
	REFUSED(CELL_UNAUTHENTICATED, "has expired",
		end_of(follow(guarded_with(call, ticket_for("ada", NULL, 300)))));
}

TEST(a_stream_goes_on_with_a_renewed_ticket)
{
	const struct cell_bytes successor = ticket_for("ada", NULL, MINUTE_MS);
	struct cell_stream *stream;
	struct cell_call *first;

	TELL(.n_successor = successor.len, .successor = successor.at);
	first = guarded_with(call, ticket_for("ada", NULL, 4000));
	stream = follow(first);
	while (guarded_any(first, ASK(0), &who) == 0)
		OK(cell_sleep_ms(call, 50));
	ck_assert_has(cell_error(call)->text, "has expired");
	ck_assert(is_answered(stream));
}

TEST(a_successor_cannot_widen_a_ticket)
{
	const struct cell_bytes wider = ticket_for("ada", "admin", MINUTE_MS);

	TELL(.n_successor = wider.len, .successor = wider.at);
	REFUSED(CELL_UNAUTHENTICATED, "has expired",
		end_of(follow(guarded_with(call, ticket_for("ada", NULL, 500)))));
}

TEST(a_silent_signer_loses_its_trust)
{
	struct cell_stream *stream = follow(as("ada", NULL));

	ck_assert(is_answered(stream));
	TELL(.trust_ms = 600);
	/* The watcher sends that trust before this call has gone round. */
	(void)guarded_relay(call, ASK(.name = "near"), &who);
	TELL(.is_silent = true);
	REFUSED(CELL_UNAVAILABLE, "no longer vouches", end_of(stream));
}

TEST(the_tickets_of_a_restarted_signer_are_void)
{
	struct cell_call *ada = as("ada", NULL);
	struct cell_stream *stream = follow(ada);

	ck_assert(is_answered(stream));
	TELL(.has_restarted = true);
	REFUSED(CELL_UNAVAILABLE, "call again", end_of(stream));
	REFUSED(CELL_UNAUTHENTICATED, "does not have that key",
		guarded_any(ada, ASK(0), &who));
}

TEST(without_the_feature_only_a_development_node_answers)
{
	REFUSED(CELL_UNAVAILABLE, "development = yes",
		guarded_off(as("ada", NULL), ASK(0), &who));
	TELL(.is_development = true);
	OK(guarded_off(call, ASK(.may = "anything"), &who));
	ck_assert_str_eq(who.user, "developer");
	ck_assert(who.may);
	REFUSED(CELL_UNAUTHENTICATED, "needs a user", guarded_any(call, ASK(0), &who));
}

/* Counters and sessions, in the way the first argument says: see celldb/hot_rows.bats. */
#include <cell/cell.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND 1000000

struct [[db::table(MODE)]] article
{
	[[db::key]] uint64_t id;
	[[db::counter, db::index, db::check(likes != 77777)]] uint32_t likes;
	[[db::computed(likes * 2)]] uint64_t twice;
	[[db::encrypted]] const char *text;
};

struct [[db::table(MODE)]] session
{
	[[db::key]] uint64_t id;
	[[db::unique]] uint64_t token;
	[[db::expires, db::index]] cell_time until;
	[[db::counter]] int64_t visits;
};

struct [[db::table(MODE)]] cart
{
	[[db::key, db::ref("session", on_delete = cascade)]] uint64_t id;
};

struct [[db::table(MODE)]] audit
{
	[[db::key, db::ref("session")]] uint64_t id;
};

#ifdef NO_QUERIES
#define sessions(call, ret) session_count(call, (uint64_t *)(ret))
#else
[[db::query("SELECT count(*) FROM session")]] int sessions(struct cell_call *call,
							   int64_t *ret_n);
#endif

#define GIVES(expression, status)                                                            \
	do {                                                                                 \
		int r = (expression);                                                        \
		if (r != (status)) {                                                         \
			fprintf(stderr, "line %d: %d: %s\n", __LINE__, r,                    \
				cell_error(call)->text);                                     \
			exit(1);                                                             \
		}                                                                            \
	} while (0)
#define OK(expression)   GIVES(expression, 0)
#define MUST(expression) GIVES(expression, 1)

static uint32_t likes(struct cell_call *call, uint64_t id)
{
	struct article article;

	OK(article_get(call, id, &article));
	MUST(strcmp(article.text, "hush") == 0);
	return article.likes;
}

static void count_alone(struct cell_call *call)
{
	struct article_change_cursor changes = article_watch(call, UINT64_MAX);
	const struct article_change *change;
	struct article old;

	OK(article_put(call, &(struct article){ .id = 1, .likes = 5, .text = "hush" }));
	OK(article_get(call, 1, &old));
	OK(article_increment_likes(call, 1, -2));
	MUST(article_change_next(&changes) && (change = article_change_next(&changes)));
	MUST(change->before->likes == 5 && change->row->likes == 3 &&
	     change->row->twice == 6);
	OK(article_change_end(&changes));
	GIVES(article_put(call, &old), CELL_ABORTED);
	GIVES(article_increment_likes(call, 9, 1), CELL_NOT_FOUND);
	GIVES(article_increment_likes(call, 1, -4), CELL_OUT_OF_RANGE);
	GIVES(article_increment_likes(call, 1, UINT32_MAX), CELL_OUT_OF_RANGE);
	GIVES(article_increment_likes(call, 1, 77774), CELL_FAILED_PRECONDITION);
	MUST(likes(call, 1) == 3);
}

static void count_in_transactions(struct cell_call *call, struct cell_call *other)
{
	struct article_cursor with_six;
	struct article *found;

	OK(cell_txn_begin(call));
	OK(article_put(call, &(struct article){ .id = 2, .likes = 10, .text = "hush" }));
	OK(article_increment_likes(call, 2, 1));
	OK(article_increment_likes(call, 1, 1));
	OK(article_increment_likes(other, 1, 1));
	OK(cell_txn_end(call, 0));

	OK(cell_txn_begin(call));
	OK(article_increment_likes(call, 1, 1));
	OK(cell_txn_begin(call));
	OK(article_increment_likes(call, 1, 100));
	MUST(likes(call, 1) == 106);
	GIVES(cell_txn_end(call, CELL_CANCELLED), CELL_CANCELLED);
	with_six = article_by_likes(call, 6);
	MUST((found = article_next(&with_six)) && found->id == 1 && !article_next(&with_six));
	OK(article_end(&with_six));
	OK(article_increment_likes(other, 1, 1));
	GIVES(cell_txn_end(call, 0), CELL_ABORTED);
	MUST(likes(call, 1) == 6 && likes(call, 2) == 11);
}

/* A session whose time has come, with a cart, in one commit. */
static void expired(struct cell_call *call, uint64_t id)
{
	OK(cell_txn_begin(call));
	OK(session_put(call,
		       &(struct session){ id, id, .until = cell_time_now() - 60 * SECOND }));
	OK(cart_put(call, &(struct cart){ id }));
	OK(cell_txn_end(call, 0));
}

static void expire(struct cell_call *call)
{
	struct session_cursor all;
	struct session s;
	uint64_t n;
	int64_t asked;

	/* The audit keeps this one from being deleted, so what follows is no race. */
	OK(cell_txn_begin(call));
	OK(session_put(call, &(struct session){ 1, 1, .until = 1 }));
	OK(audit_put(call, &(struct audit){ 1 }));
	OK(session_put(call, &(struct session){ 2, 2, .until = 0 }));
	OK(session_put(call,
		       &(struct session){ 3, 3, .until = cell_time_now() + 1000 * SECOND }));
	OK(cell_txn_end(call, 0));
	GIVES(session_get(call, 1, &s), CELL_NOT_FOUND);
	GIVES(session_update(call, &(struct session){ .id = 1 }), CELL_NOT_FOUND);
	GIVES(session_increment_visits(call, 1, 1), CELL_NOT_FOUND);
	OK(session_count(call, &n));
	MUST(n == 2);
	all = session_each(call);
	MUST(session_next(&all)->id == 2);
	OK(session_end(&all));
#ifndef ANY_ENGINE
	OK(sessions(call, &asked));
	MUST(asked == 2);
	GIVES(cart_put(call, &(struct cart){ 1 }), CELL_FAILED_PRECONDITION);
#endif
#if !defined ANY_ENGINE && !defined NOT_UNIQUE
	GIVES(session_put(call, &(struct session){ .id = 9, .token = 1 }),
	      CELL_FAILED_PRECONDITION);
	MUST(strstr(cell_error(call)->text, "id 1 has expired") != NULL);
#endif
	OK(audit_delete(call, 1));
	OK(audit_delete(call, 100));

	expired(call, 4);
	GIVES(session_delete(call, 4), CELL_NOT_FOUND);
	OK(session_insert(call, &(struct session){ .id = 4, .token = 4 }));
	GIVES(cart_get(call, 4, &(struct cart){ 0 }), CELL_NOT_FOUND);
	expired(call, 5);
	OK(session_put(call, &(struct session){ .id = 5, .token = 5 }));
	GIVES(cart_get(call, 5, &(struct cart){ 0 }), CELL_NOT_FOUND);
	expired(call, 6);
	OK(session_insert(call, &(struct session){ .id = 7, .token = 6 }));
	expired(call, 8);
	OK(sessions(call, &asked));
	MUST(asked == 5);
}

/* A transaction does not find the rows that it has written with a time in the past. */
static void expire_own(struct cell_call *call)
{
	struct session_cursor later;
	struct session s;
	uint64_t before, n;

	OK(session_count(call, &before));
	OK(cell_txn_begin(call));
	OK(session_put(call, &(struct session){ 3, 3, .until = 1 }));
	OK(session_put(call, &(struct session){ 20, 20, .until = 1 }));
	GIVES(session_get(call, 3, &s), CELL_NOT_FOUND);
#ifndef NOT_UNIQUE
	GIVES(session_by_token(call, 20, &s), CELL_NOT_FOUND);
#endif
	OK(session_count(call, &n));
	MUST(n == before - 1);
	later = session_by_until(call, 1);
	MUST(!session_next(&later));
	OK(session_end(&later));
	OK(cell_txn_end(call, 0));
	GIVES(session_get(call, 3, &s), CELL_NOT_FOUND);
}

/* More than a batch expire, behind one that cannot be deleted. */
static void sweep(struct cell_call *call)
{
	struct session_change_cursor changes = session_watch(call, UINT64_MAX);
	const struct session_change *change;
	uint64_t n;

	OK(cell_txn_begin(call));
	for (uint64_t id = 100; id <= 400; id++) {
		OK(session_put(call, &(struct session){ id, id, .until = (cell_time)id }));
		OK(id == 100 ? audit_put(call, &(struct audit){ id })
			     : cart_put(call, &(struct cart){ id }));
	}
	OK(cell_txn_end(call, 0));
	for (int gone = 0; gone < 300; gone += !change->row && change->before->id > 100)
		MUST((change = session_change_next(&changes)) != NULL);
	OK(session_change_end(&changes));
	OK(cart_count(call, &n));
	MUST(n == 0);
}

[[db::atomic]] static int like_by_hand(struct cell_call *call)
{
	struct article article;
	int err = article_get(call, 2, &article);

	article.likes++;
	return err ? err : article_put(call, &article);
}

struct crowd {
	bool by_hand;
	int left;
	struct cell_event done;
};

static void like(struct cell_call *task, void *userdata)
{
	struct cell_call *call = cell_within_ms(task, 100000);
	struct crowd *crowd = userdata;

	OK(crowd->by_hand ? like_by_hand(call) : article_increment_likes(call, 1, 1));
	if (--crowd->left == 0)
		cell_event_set(&crowd->done);
}

static void like_at_once(struct cell_call *call, bool by_hand, int n)
{
	struct crowd crowd = { .by_hand = by_hand, .left = n };

	while (n--)
		OK(cell_spawn_task(call, like, &crowd));
	OK(cell_event_wait(call, &crowd.done));
}

int main(int argc, char **argv)
{
	struct cell_call *call = cell_open("site"), *other = cell_open("site");

	if (argc > 2) {
		like_at_once(call, strcmp(argv[1], "by-hand") == 0, atoi(argv[2]));
	} else if (strcmp(argv[1], "count") == 0) {
		count_alone(cell_within_ms(call, 60000));
		count_in_transactions(call, other);
	} else if (strcmp(argv[1], "expire") == 0) {
		sweep(cell_within_ms(call, 60000));
		expire(call);
		expire_own(call);
	} else {
		printf("%u %u\n", likes(call, 1), likes(call, 2));
	}
	cell_close(other);
	return cell_exit(call, 0);
}

/* The results of a commit: its changes and its reply. Pure. */
#include <cell/internal/driver/commit.h>

#include <cell/internal/array.h>
#include <cell/internal/encode.h>
#include <sodium.h>

const char *driver_write_print(const struct driver_commit *commit,
			       const struct driver_write *write)
{
	const struct schema *schema = write->view->schema;

	return row_key_print(schema, &schema->keys[0], write->values, commit->env.arena);
}

int driver_commit_record(struct driver_commit *commit, const struct driver_write *write,
			 const struct driver_view *view, const struct value *before,
			 const struct value *after)
{
	const struct driver_env *env = &commit->env;
	struct driver_change *change =
		array_push(env->arena, commit->changes, commit->n_changes);
	int r = 0;

	if (!change)
		return no_memory(env->err, "%zu changes", commit->n_changes);
	change->view = view;
	if (before)
		r = driver_row_encode(env, view, before, &change->before)
			    ?: driver_log_seal(env, view, &change->before);
	if (r || !after)
		return r;
	r = driver_row_encode(env, view, after, &change->after);
	if (r)
		return r;
	if (write)
		commit->rows[write - commit->writes] = change->after;
	return driver_log_seal(env, view, &change->after);
}

/* A stored reply must not show encrypted columns, so its rows are sealed like those of the
 * log. */
int driver_commit_reply(const struct driver_commit *commit, struct cell_bytes *ret)
{
	const struct driver_env *env = &commit->env;
	size_t n = commit->in->want_rows ? commit->in->n_writes : 0;
	struct cell_bytes *rows = arena_copy(env->arena, commit->rows, n * sizeof *rows);
	const struct table_committed reply = { .n_rows = n, .rows = rows };

	if (!rows)
		return no_memory(env->err, "a reply");
	for (size_t i = 0; commit->seals_reply && i < n; i++) {
		int r = rows[i].len
				? driver_log_seal(env, commit->writes[i].view->now, &rows[i])
				: 0;

		if (r)
			return r;
	}
	*ret = message_encode(env->arena, &table_committed_type, &reply);
	return ret->at ? 0 : no_memory(env->err, "a reply");
}

int driver_reply_read(const struct driver_commit *c, struct cell_bytes reply,
		      struct table_committed *out)
{
	struct cell_bytes *rows;
	int r = message_decode(c->env.arena, &table_committed_type, reply, out, c->env.err);

	if (r || !c->seals_reply)
		return r;
	rows = arena_copy(c->env.arena, out->rows, out->n_rows * sizeof *rows);
	if (!rows)
		return no_memory(c->env.err, "a reply");
	out->rows = rows;
	for (size_t i = 0; !r && i < out->n_rows && i < c->in->n_writes; i++)
		r = driver_log_unseal(&c->env, c->writes[i].view->now, NULL, NULL, &rows[i]);
	return r;
}

int driver_write_finish(const struct driver_commit *commit, const struct driver_write *write,
			struct value *values)
{
	struct row_moment moment = commit->moment;
	size_t index = (size_t)(write - commit->writes);

	/* Each row gets a uuid() of its own. */
	if (index)
		(void)crypto_generichash(moment.random, sizeof moment.random,
					 (const uint8_t *)&index, sizeof index,
					 commit->moment.random, sizeof moment.random);
	return row_finish(write->view->schema, values,
			  write->told->kind == TABLE_WRITE_KIND_INSERT, &moment,
			  commit->env.arena, commit->env.err);
}

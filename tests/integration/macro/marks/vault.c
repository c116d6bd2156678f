/* A cell with secrets in every place that a call can have them. */
#include <cell/cell.h>

struct [[cell::message]] card {
	[[cell::secret]] const char *number;
	const char *bank;
};

struct [[cell::message]] address {
	const char *street;
};

struct [[cell::message]] login {
	const char *user;
	[[cell::secret]] const char *password;
	[[cell::secret]] int64_t pin;
	[[cell::secret]] const struct address *home;
	size_t n_cards;
	const struct card *cards;
};

struct [[cell::message, db::table, db::crud]] account
{
	[[db::key]] uint64_t id;
	[[db::encrypted]] const char *iban;
};

struct [[cell::message, db::table, db::crud]] session
{
	[[db::key, cell::secret]] const char *id;
	[[db::unique, db::check(length(token) != 12), cell::secret]] const char *token;
};

struct [[cell::message, db::table, db::crud]] note
{
	[[db::key]] uint64_t id;
	const char *text;
};

enum tier { FREE, GOLD, LOST };

struct [[cell::message]] code {
	[[validate::one_of("a", "b")]] const char *word;
};

struct [[cell::message]] signup {
	[[validate::range(1, 9)]] int32_t seats;
	[[validate::range(null, 0.5)]] double share;
	[[validate::one_of(FREE, GOLD)]] enum tier tier;
	[[cell::secret, validate::email, validate::length(3, 40)]] const char *mail;
	[[cell::secret]] const struct code *code;
};

[[cell::service("vault")]];

[[cell::handler, validate::checked]] static int sign_up(struct cell_call *,
							const struct signup *)
{
	return 0;
}

[[cell::handler]] static int echo(struct cell_call *, const struct login *in,
				  struct login *out)
{
	*out = *in;
	return 0;
}

[[cell::handler]] static int echo_all(struct cell_call *, struct login_source *in,
				      struct login_sink *out)
{
	const struct login *item;
	int r = 0;

	while (r == 0 && (item = login_recv(in)))
		r = login_send(out, item);
	return r;
}

/* Writes whose triggers must fire as they do for plain SQL. The argument names one. */
#include <cell/cell.h>
#include <stdlib.h>
#include <string.h>

struct [[postgres::table(external = true)]] login {
	[[postgres::key]] const char *name;
	const char *password;
	const char *mail;
	int64_t n;
};

[[postgres::exec("INSERT INTO login VALUES ($1, 'secret', 'A@B', $2) "
		 "ON CONFLICT (name) DO UPDATE SET password = excluded.password")]]
int password_set(struct cell_call *call, const char *name, int64_t n);

[[postgres::exec("INSERT INTO login VALUES ($1, 'secret', 'A@B', $2) ON CONFLICT (name) "
		 "DO UPDATE SET mail = excluded.mail, n = login.n + excluded.n")]]
int n_add(struct cell_call *call, const char *name, int64_t n);

[[postgres::query("INSERT INTO login VALUES ($1, 'secret', 'A@B', $2) "
		  "ON CONFLICT (name) DO UPDATE SET password = excluded.password")]]
int password_query(struct cell_call *call, const char *name, int64_t n);

[[postgres::exec("UPDATE login SET n = $2 WHERE name <= $1")]]
int n_set(struct cell_call *call, const char *name, int64_t n);

[[postgres::exec("DELETE FROM login WHERE name <= $1 AND n = $2")]]
int logins_delete(struct cell_call *call, const char *name, int64_t n);

/* The read opens a hold. */
[[postgres::atomic]] static int n_add_twice(struct cell_call *call, const char *name,
					    int64_t n)
{
	struct login row;

	return n_add(call, name, n) ?: login_get(call, name, &row) ?: n_add(call, name, n);
}

int main(int, char **argv)
{
	static const struct {
		const char *name;
		int (*run)(struct cell_call *call, const char *name, int64_t n);
	} all[] = { { "password", password_set },
		    { "query", password_query },
		    { "add", n_add },
		    { "twice", n_add_twice },
		    { "set", n_set },
		    { "delete", logins_delete } };
	struct cell_call *call = cell_open("shop");

	for (size_t i = 0; i < sizeof all / sizeof *all; i++)
		if (strcmp(all[i].name, argv[1]) == 0)
			return cell_exit(call, all[i].run(call, argv[2], atoi(argv[3])));
	return 2;
}

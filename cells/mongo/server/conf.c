#include "conf.h"

#include <cell/internal/setting.h>
#include <stdio.h>

#define POOL_DEFAULT 16
/* Each connection has a thread, and the manifest limits those. */
#define POOL_MAX 64

static void option_default(mongoc_uri_t *uri, const char *name, int32_t value)
{
	if (!mongoc_uri_get_option_as_int32(uri, name, 0))
		(void)mongoc_uri_set_option_as_int32(uri, name, value);
}

static int uri_take(struct setting_reader *reader, char *value)
{
	struct conf *conf = reader->target;
	const char *database;
	char name[MONGOC_HANDSHAKE_APPNAME_MAX];

	conf->uri = mongoc_uri_new_with_error(value, &(bson_error_t){ 0 });
	if (!conf->uri)
		return setting_refuse(reader);
	database = mongoc_uri_get_database(conf->uri);
	if (!database || !*database)
		return setting_fail(reader, "name a database, as in mongodb://HOST/shop");
	if (mongoc_read_prefs_get_mode(mongoc_uri_get_read_prefs_t(conf->uri)) !=
	    MONGOC_READ_PRIMARY)
		return setting_fail(reader,
				    "remove readPreference: the cell reads from the primary");
	/* The compiler waits 2 s, and should get the reason. */
	option_default(conf->uri, MONGOC_URI_SERVERSELECTIONTIMEOUTMS, 1500);
	option_default(conf->uri, MONGOC_URI_CONNECTTIMEOUTMS, 5000);
	option_default(conf->uri, MONGOC_URI_SOCKETTIMEOUTMS, 30000);
	/* By this name, the cells of one database know each other's transactions. */
	(void)snprintf(name, sizeof name, "cell %s", database);
	if (!mongoc_uri_set_appname(conf->uri, name))
		return setting_refuse(reader);
	return 0;
}

static int secret_check(struct setting_reader *reader, char *name)
{
	return cell_name_is_valid(name) ? 0 : setting_refuse(reader);
}

#define AT(member) SETTING_AT(struct conf, member)
static const struct setting rows[] = {
	{ NULL, "uri", .take = uri_take,
	  .rule = "a connection string, such as mongodb://db1,db2/shop?replicaSet=rs0" },
	{ NULL, "pool", SETTING_NUMBER, AT(pool), .min = 4, .max = POOL_MAX },
	{ NULL, "password-secret", SETTING_BUFFER, AT(password_secret), .take = secret_check,
	  .rule = "the name of a secret, such as db-password" },
	{ 0 },
};

static const char *conf_fault(const struct conf *conf)
{
	if (!conf->uri)
		return "add a line such as: uri = mongodb://127.0.0.1/shop";
	if (!*conf->password_secret)
		return NULL;
	if (mongoc_uri_get_password(conf->uri))
		return "remove the password from uri, or remove password-secret";
	if (!mongoc_uri_get_username(conf->uri))
		return "password-secret needs a user, as in mongodb://USER@HOST/shop";
	return NULL;
}

int conf_parse(struct conf *ret, const char *path, const char *text, size_t len,
	       struct cell_error *err)
{
	struct conf conf = { .pool = POOL_DEFAULT };
	struct setting_reader reader = { .file = { .path = path, .err = err },
					 .rows = rows,
					 .page = "cell-mongo(8)",
					 .target = &conf };
	int r = setting_parse(&reader, text, len);

	if (!r && conf_fault(&conf))
		r = cell_fail(err, CELL_INVALID_ARGUMENT, "%s: %s", path, conf_fault(&conf));
	if (r) {
		conf_deinit(&conf);
		return r;
	}
	*ret = conf;
	return 0;
}

void conf_deinit(struct conf *conf)
{
	mongoc_uri_destroy(conf->uri);
	conf->uri = NULL;
}

#include "checks.h"

#include "door.h"

#include <cell/internal/checks.h>
#include <cell/internal/clock.h>
#include <cell/internal/http/server.h>

#define DAY_S (24 * 3600)
/* Renewal is overdue in the last sixth of a certificate's life, but at most for so long. */
#define OVERDUE_MAX_S (14 * DAY_S)

static void certificate_check(struct checks *checks, const struct http_certificate *it)
{
	const int64_t left_s = it->not_after_s - (int64_t)clock_ms(CLOCK_REALTIME) / 1000;
	const char *name = checks_text(checks, "the certificate %s", it->name);
	const char *renew =
		checks_text(checks, "renew or remove '%s/%s'", it->folder, it->name);

	if (left_s < 0)
		checks_fail(checks, "certificates",
			    checks_text(checks, "%s has expired", name), renew);
	else if (left_s < OVERDUE_MAX_S && left_s < (it->not_after_s - it->not_before_s) / 6)
		checks_fail(checks, "certificates",
			    checks_text(checks, "%s expires in %" PRId64 " h", name,
					left_s / 3600),
			    renew);
	checks_add_resource(
		checks,
		(struct ops_resource){
			.check = "certificates",
			.name = name,
			.is_here = true,
			.needed = 1,
			.remedy = checks_text(
				checks,
				"copy '%s/%s' to another node that serves HTTPS; see cell-http(8)",
				it->folder, it->name),
		});
}

/* The check of secrets counts the copies of its certificate. */
static void site_check(struct checks *checks, const struct sites *sites,
		       const struct site *site)
{
	const char *trouble = site_trouble(sites, site, cell_arena(checks->call));
	const char *host = site->spec.host;
	const char *remedy = "wait; `cell http sites` shows how the order ends";

	if (!trouble)
		return;
	if (site->trouble || sites->unrecorded.code || *site->attempt.reason)
		remedy = checks_text(checks, "mend the cause, and run: cell http renew %s",
				     host);
	checks_fail(checks, "certificates", checks_text(checks, "%s: %s", host, trouble),
		    remedy);
}

static int report(struct cell_call *call, void *self, struct ops_check_report *out)
{
	const struct door *door = self;
	struct http_certificate certificate;
	struct checks checks;
	int err = checks_begin(&checks, call, out);

	if (err)
		return err;
	for (size_t i = 0; http_server_certificate(door->server, i, &certificate); i++)
		certificate_check(&checks, &certificate);
	if (door->sites.trouble.code)
		checks_fail(&checks, "certificates",
			    checks_text(&checks, "%s", door->sites.trouble.text),
			    "see: cell http sites");
	for (size_t i = 0; i < door->sites.n; i++)
		site_check(&checks, &door->sites, &door->sites.items[i]);
	return checks.err;
}

int http_checks_serve(struct cell_call *call, struct door *door)
{
	static const struct ops_checks_handlers handlers = { .report = report };

	return cell_serve(call, &ops_checks_service, &handlers, door);
}

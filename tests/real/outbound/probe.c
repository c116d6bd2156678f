/* A cell in C that blocks in libcurl and libpq before it serves. */
#include <cell/cell.h>
#include <curl/curl.h>
#include <libpq-fe.h>
#include <stdio.h>
#include <stdlib.h>

int main(void)
{
	struct cell_call *call = cell_open("probe");
	PGconn *database = PQconnectdb(getenv("DATABASE_URL"));
	CURL *easy = curl_easy_init();
	CURLcode code;

	(void)curl_easy_setopt(easy, CURLOPT_URL, "https://feed.test");
	(void)curl_easy_setopt(easy, CURLOPT_CAINFO, "authority.pem");
	code = curl_easy_perform(easy);
	if (code)
		return cell_exit(call, cell_refuse(call, CELL_INTERNAL, "%s",
						   curl_easy_strerror(code)));
	if (PQstatus(database) != CONNECTION_OK)
		return cell_exit(call, cell_refuse(call, CELL_INTERNAL, "%s",
						   PQerrorMessage(database)));
	return cell_exit(call, cell_loop_run(call));
}

#include "http.h"

#include "../chat.h"

#include <cell/internal/show.h>
#include <cell/internal/strbuf.h>
#include <curl/curl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define REPLY_MAX_BYTES (1 << 20)

static size_t on_data(char *bytes, size_t, size_t len, void *userdata)
{
	struct strbuf *body = userdata;

	if (body->len + len > REPLY_MAX_BYTES)
		return 0;
	strbuf_add(body, bytes, len);
	return body->failed ? 0 : len;
}

/* It follows no redirect, and asks no proxy for a server on this machine. */
static CURLcode post(const struct server_conf *server, const json_t *request,
		     struct strbuf *body, long *ret_status)
{
	const char *url = cell_arena_printf(body->arena, "%s/chat/completions", server->url);
	const char *direct = getenv("no_proxy") ?: getenv("NO_PROXY");
	struct curl_slist *headers =
		curl_slist_append(NULL, "Content-Type: application/json");
	char *text = json_dumps(request, JSON_COMPACT);
	CURLcode code = CURLE_OUT_OF_MEMORY;
	CURL *curl = curl_easy_init();

	if (!direct || strcmp(direct, "*") != 0)
		direct = cell_arena_printf(body->arena, "localhost,127.0.0.0/8,::1,%s",
					   direct ?: "");
	if (url && direct && headers && text && curl) {
		(void)curl_easy_setopt(curl, CURLOPT_URL, url);
		(void)curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
		(void)curl_easy_setopt(curl, CURLOPT_NOPROXY, direct);
		(void)curl_easy_setopt(curl, CURLOPT_HTTPHEADER, headers);
		(void)curl_easy_setopt(curl, CURLOPT_POSTFIELDS, text);
		(void)curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
		(void)curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, server->key);
		(void)curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, (long)server->timeout_ms);
		(void)curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_data);
		(void)curl_easy_setopt(curl, CURLOPT_WRITEDATA, body);
		code = curl_easy_perform(curl);
		(void)curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, ret_status);
	}
	curl_easy_cleanup(curl);
	curl_slist_free_all(headers);
	free(text);
	return code;
}

/* Some models refuse a parameter, and name it. Returns whether REQUEST has changed. */
static bool request_adapt(json_t *request, const char *refused)
{
	if (strcmp(refused, "max_tokens") == 0)
		(void)json_object_set(request, "max_completion_tokens",
				      json_object_get(request, refused));
	else if (strcmp(refused, "temperature") != 0 &&
		 strcmp(refused, "response_format") != 0)
		return false;
	return json_object_del(request, refused) == 0;
}

static int exchange(const struct server_conf *server, json_t *request,
		    struct cell_arena *arena, const char **ret_content,
		    struct cell_error *err)
{
	struct strbuf body = strbuf_new(arena);
	long status = 0;
	CURLcode code = post(server, request, &body, &status);
	json_auto_t *reply = json_loadb(body.text, body.len, 0, NULL);
	const json_t *error = json_object_get(reply, "error");
	const char *message = show_text(error, "message");

	if (code == CURLE_WRITE_ERROR)
		return cell_fail(err, CELL_UNAVAILABLE, "its reply has more than %d bytes",
				 REPLY_MAX_BYTES);
	if (code != CURLE_OK)
		return cell_fail(err, CELL_UNAVAILABLE, "%s", curl_easy_strerror(code));
	if (status == 400 && request_adapt(request, show_text(error, "param")))
		return exchange(server, request, arena, ret_content, err);
	/* The server's own words may quote the key. */
	if (status == 401 || status == 403)
		message = "check the key";
	if (status != 200) {
		(void)cell_fail(err, CELL_UNAVAILABLE, "HTTP status %ld%s%s", status,
				*message ? ": " : "", message);
		return status == 400 || status == 413 || status == 500 ? HTTP_REFUSED
								       : CELL_UNAVAILABLE;
	}
	if (!chat_content(reply))
		return cell_fail(err, CELL_UNAVAILABLE, "its reply is not a chat completion");
	*ret_content = cell_arena_strdup(arena, chat_content(reply)) ?: "";
	return 0;
}

static void *question_send(void *userdata)
{
	struct question *it = userdata;
	json_t *settings = json_pack("{ss si}", "model", it->server->model, "max_tokens",
				     (int)it->server->max_tokens);

	(void)json_object_update_new(it->request, settings);
	it->result = exchange(it->server, it->request, &it->arena, &it->content, &it->err);
	return NULL;
}

void http_ask(struct question *questions, size_t n)
{
	pthread_t threads[PARALLEL_MAX];
	size_t n_threads = 0;

	for (size_t i = 0; i < n; i++) {
		if (!questions[i].request)
			continue;
		if (pthread_create(&threads[n_threads], NULL, question_send, &questions[i]) ==
		    0)
			n_threads++;
		else
			(void)question_send(&questions[i]);
	}
	for (size_t i = 0; i < n_threads; i++)
		(void)pthread_join(threads[i], NULL);
}

void question_deinit(struct question *question)
{
	json_decref(question->request);
	cell_arena_deinit(&question->arena);
}

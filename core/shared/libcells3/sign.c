/* Signature Version 4. libcurl 7.88 can sign too, but it does not sort the query. */
#include "protocol.h"

#include <cell/internal/rfc3339.h>
#include <cell/internal/text.h>
#include <cell/internal/url.h>
#include <nettle/version.h>

#define ALGORITHM   "AWS4-HMAC-SHA256"
#define HEADERS_MAX 7
#define MAC_BYTES   crypto_auth_hmacsha256_BYTES

struct signing {
	struct strbuf path, query, header_names;
	struct egress_header headers[HEADERS_MAX]; /* sorted */
	size_t n_headers;
	char md5[S3_MD5_SIZE];
	char time[TEXT_TIME_SIZE], day[sizeof "20310506"];
	char body_hash[S3_HASH_SIZE];
};

static void path_write(struct strbuf *out, const struct s3_location *location,
		       const char *name)
{
	const char *const parts[] = { location->bucket, location->path, name };
	const size_t n = name ? 3 : 1;

	for (size_t i = 0; i < n; i++) {
		if (*parts[i])
			strbuf_add(out, "/", 1);
		url_escape(out, parts[i], "/");
	}
	if (!out->len)
		strbuf_add(out, "/", 1);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct s3_parameter *)a)->name,
		      ((const struct s3_parameter *)b)->name);
}

static void query_write(struct strbuf *out, const struct s3_request *request)
{
	struct s3_parameter sorted[S3_QUERY_MAX];
	size_t n = 0;

	for (size_t i = 0; i < S3_QUERY_MAX; i++)
		if (request->query[i].value)
			sorted[n++] = request->query[i];
	qsort(sorted, n, sizeof *sorted, by_name);
	for (size_t i = 0; i < n; i++) {
		strbuf_put(out, "%s%s=", i ? "&" : "", sorted[i].name);
		url_escape(out, sorted[i].value, "");
	}
}

/* "20310506T070809Z" */
static void time_write(struct signing *signing, int64_t now_s)
{
	char text[TEXT_TIME_SIZE] = "", *out = signing->time;

	(void)text_timestamp_write(text, now_s, 0);
	for (const char *at = text; *at; at++)
		if (*at != '-' && *at != ':')
			*out++ = *at;
	memcpy(signing->day, signing->time, sizeof signing->day - 1);
}

static void hash_write(char out[S3_HASH_SIZE], const char *text)
{
	uint8_t hash[crypto_hash_sha256_BYTES];

	(void)crypto_hash_sha256(hash, (const uint8_t *)text, strlen(text));
	(void)sodium_bin2hex(out, S3_HASH_SIZE, hash, sizeof hash);
}

void s3_md5_finish(struct md5_ctx *state, char out[S3_MD5_SIZE])
{
	uint8_t hash[MD5_DIGEST_SIZE];

#if NETTLE_VERSION_MAJOR >= 4
	md5_digest(state, hash);
#else
	md5_digest(state, sizeof hash, hash);
#endif
	(void)sodium_bin2base64(out, S3_MD5_SIZE, hash, sizeof hash,
				sodium_base64_VARIANT_ORIGINAL);
}

/*
 * A bucket with Object Lock takes no PUT without a checksum; the signed hash does not count.
 * All servers know Content-MD5, and some know no newer header.
 */
static const char *md5_of(struct signing *signing, const struct s3_request *request)
{
	const char *body = request->text ?: "";
	struct md5_ctx state;

	if (request->file_bytes)
		return request->file_md5;
	if (strcmp(request->method, "PUT") != 0)
		return NULL;
	md5_init(&state);
	md5_update(&state, strlen(body), (const uint8_t *)body);
	s3_md5_finish(&state, signing->md5);
	return signing->md5;
}

static void header_add(struct signing *signing, const char *name, const char *value)
{
	if (!value)
		return;
	strbuf_put(&signing->header_names, "%s%s", signing->n_headers ? ";" : "", name);
	signing->headers[signing->n_headers++] = (struct egress_header){ name, value };
}

static const char *canonical_request(const struct signing *signing, const char *method,
				     struct cell_arena *arena)
{
	struct strbuf text = strbuf_new(arena);

	if (signing->path.failed || signing->query.failed || signing->header_names.failed)
		return NULL;
	strbuf_put(&text, "%s\n%s\n%s\n", method, signing->path.text, signing->query.text);
	for (size_t i = 0; i < signing->n_headers; i++)
		strbuf_put(&text, "%s:%s\n", signing->headers[i].name,
			   signing->headers[i].value);
	strbuf_put(&text, "\n%s\n%s", signing->header_names.text, signing->body_hash);
	return strbuf_text(&text);
}

/* OUT may be KEY. */
static void hmac(uint8_t out[MAC_BYTES], const void *key, size_t key_len, const char *text)
{
	crypto_auth_hmacsha256_state state;

	(void)crypto_auth_hmacsha256_init(&state, key, key_len);
	(void)crypto_auth_hmacsha256_update(&state, (const uint8_t *)text, strlen(text));
	(void)crypto_auth_hmacsha256_final(&state, out);
}

static const char *authorization(const struct signing *signing, const struct s3 *s3,
				 const char *method, struct cell_arena *arena)
{
	const char *canonical = canonical_request(signing, method, arena), *text;
	const char *scope = cell_arena_printf(arena, "%s/%s/s3/aws4_request", signing->day,
					      s3->location.region);
	char *key = cell_arena_printf(arena, "AWS4%s", s3->key.secret);
	char digits[S3_HASH_SIZE];
	uint8_t mac[MAC_BYTES];

	if (!canonical || !scope || !key)
		return NULL;
	hash_write(digits, canonical);
	text = cell_arena_printf(arena, ALGORITHM "\n%s\n%s\n%s", signing->time, scope,
				 digits);
	if (!text)
		return NULL;
	hmac(mac, key, strlen(key), signing->day);
	sodium_memzero(key, strlen(key));
	hmac(mac, mac, sizeof mac, s3->location.region);
	hmac(mac, mac, sizeof mac, "s3");
	hmac(mac, mac, sizeof mac, "aws4_request");
	hmac(mac, mac, sizeof mac, text);
	return cell_arena_printf(arena,
				 ALGORITHM
				 " Credential=%s/%s, SignedHeaders=%s, Signature=%s",
				 s3->key.id, scope, signing->header_names.text,
				 sodium_bin2hex(digits, sizeof digits, mac, sizeof mac));
}

bool s3_sign(struct egress_request *ret, const struct s3 *s3,
	     const struct s3_request *request, int64_t now_s, struct cell_arena *arena)
{
	struct signing *signing = cell_arena_alloc(arena, sizeof *signing);
	const char *body = request->text ?: "", *signature;
	size_t host_at;

	if (!signing)
		return false;
	*signing = (struct signing){ .path = strbuf_new(arena),
				     .query = strbuf_new(arena),
				     .header_names = strbuf_new(arena) };
	path_write(&signing->path, &s3->location, request->name);
	query_write(&signing->query, request);
	time_write(signing, now_s);
	if (request->file_bytes)
		memcpy(signing->body_hash, request->file_hash, S3_HASH_SIZE);
	else
		hash_write(signing->body_hash, body);
	header_add(signing, "content-md5", md5_of(signing, request));
	host_at = signing->n_headers;
	header_add(signing, "host", base_name(s3->location.server));
	header_add(signing, "range", request->range);
	header_add(signing, "x-amz-content-sha256", signing->body_hash);
	header_add(signing, "x-amz-date", signing->time);
	header_add(signing, "x-amz-security-token", s3->key.token);
	signature = authorization(signing, s3, request->method, arena);
	header_add(signing, "authorization", signature);
	if (signing->query.len)
		strbuf_put(&signing->path, "?%s", signing->query.text);
	if (!signature || signing->path.failed)
		return false;
	/* egress sets Host. So the first header takes its place. */
	signing->headers[host_at] = signing->headers[0];
	*ret = (struct egress_request){ .method = request->method,
					.url = s3->location.server,
					.path = signing->path.text,
					.headers = signing->headers + 1,
					.n_headers = signing->n_headers - 1,
					.body = (const uint8_t *)body,
					.n_body = strlen(body),
					.upload_bytes = request->file_bytes };
	return true;
}

/* The texts of S3. Nothing here opens a socket. */
#include "libcells3/protocol.h"

#include "test.h"

#include <cell/internal/text.h>

#define EACH(text, ...)                                                                      \
	for (const char *const *at = (const char *const[]){ __VA_ARGS__, NULL }, *text;      \
	     (text = *at); at++)

static struct cell_arena arena;

static struct cell_bytes bytes_of(const char *text)
{
	return (struct cell_bytes){ .len = strlen(text), .at = (const uint8_t *)text };
}

static struct s3 s3_of(const char *url, const char *key)
{
	struct s3 s3;

	ck_assert_int_eq(s3_location_parse(&s3.location, url, &arena, NULL), 0);
	ck_assert(s3_key_parse(&s3.key, bytes_of(key), &arena));
	s3.key.origin = "the secret";
	return s3;
}

static const char *parts_of(const char *url)
{
	const struct s3_location at = s3_of(url, "a:b").location;

	return cell_arena_printf(&arena, "%s|%s|%s|%s", at.server, at.bucket, at.path,
				 at.region);
}

TEST(a_url_has_its_bucket_in_the_path_or_in_the_host)
{
	ck_assert_str_eq(parts_of("https://S3.test:443/b/x/y/"),
			 "https://s3.test|b|x/y|us-east-1");
	ck_assert_str_eq(parts_of("http://[::1]:9000/b?region=auto"),
			 "http://[::1]:9000|b||auto");
	ck_assert_str_eq(parts_of("https://b.test/x?style=host&region=r"),
			 "https://b.test||x|r");
	ck_assert_str_eq(parts_of("https://s3.eu-west-1.amazonaws.com/b"),
			 "https://s3.eu-west-1.amazonaws.com|b||eu-west-1");
	ck_assert_str_eq(parts_of("https://a-b.s3.amazonaws.com"),
			 "https://a-b.s3.amazonaws.com|||us-east-1");
}

TEST(a_wrong_url_is_refused)
{
	struct s3_location location;

	EACH(url, "", "s3://b/x", "https://h", "https://h/", "https:///b", "https://a:b@h/b",
	     "https://*/b", "https://h/b/../c", "https://h//b", "https://h/b c",
	     "https://h/b\n", "https://h/b?region=", "https://h/b?x=1")
	ck_assert_msg(s3_location_parse(&location, url, &arena, NULL) ==
			      CELL_INVALID_ARGUMENT,
		      "%s", url);
}

TEST(a_key_is_read_as_people_save_it)
{
	struct s3_key key;

	EACH(text, "id:s/e+c=", "\xef\xbb\xbfid\r\ns/e+c=\r\n", " id : s/e+c=\n")
	{
		key = s3_of("https://h/b", text).key;
		ck_assert_str_eq(key.id, "id");
		ck_assert_str_eq(key.secret, "s/e+c=");
		ck_assert_ptr_null(key.token);
	}
	EACH(text, "", "id", "a:b:c:d", "ID=a\nSECRET=b", "a:\x01")
	ck_assert_msg(!s3_key_parse(&key, bytes_of(text), &arena), "%s", text);
}

static const char *signature_of(struct s3 s3, struct s3_request request, const char *path)
{
	struct egress_request out;

	ck_assert(s3_sign(&out, &s3, &request, 1000000000, &arena));
	ck_assert_str_eq(out.path, path);
	return strrchr(out.headers[out.n_headers - 1].value, '=') + 1;
}

TEST(signatures_are_those_that_botocore_computes)
{
	const struct s3_request part = { .method = "PUT",
					 .name = "a +é~",
					 .query = { { "uploadId", "x/y=" },
						    { "partNumber", "2" } },
					 .text = "hi" };
	const struct s3_request list = { .method = "GET",
					 .query = { { "uploads", "" } },
					 .range = "bytes=0-9" };

	ck_assert_str_eq(signature_of(s3_of("http://s3.test:9000/b/p", "ada:s/e+c"), part,
				      "/b/p/a%20%2B%C3%A9~?partNumber=2&uploadId=x%2Fy%3D"),
			 "546d150f2e9772311cdbcb8a9d063f2990c05ff828333413609433224d53f8cb");
	ck_assert_str_eq(signature_of(s3_of("https://b.s3.eu-west-1.amazonaws.com/p",
					    "ada:s/e+c:tok"),
				      list, "/?uploads="),
			 "10cd18b14ff7238c4f25f462e7a04a5aee736ee5961fedebcc417851807caf94");
}

TEST(xml_has_references_but_no_declarations)
{
	const char *text = " \n<?xml version='1.0'?><R><O><K>1</K></O><K>a&amp;&#34;</K></R>";

	ck_assert_str_eq(xml_text(xml_parse(bytes_of(text), &arena), "K"), "a&\"");
	EACH(wrong, "", "<R><K>", "<!DOCTYPE R><R/>", "Bad Gateway")
	ck_assert_ptr_null(xml_parse(bytes_of(wrong), &arena));
}

TEST(each_error_has_its_status_and_advice)
{
	static const struct {
		uint32_t status;
		const char *body;
		int code;
		const char *advice;
	} rows[] = {
		{ 404, "<E><Code>NoSuchKey</Code></E>", CELL_NOT_FOUND, "" },
		{ 404, "<html/>", CELL_FAILED_PRECONDITION, "check the URL" },
		{ 403, "<E><Code>RequestTimeTooSkewed</Code></E>", CELL_FAILED_PRECONDITION,
		  "clock" },
		{ 400, "<E><Region>r-1</Region></E>", CELL_FAILED_PRECONDITION,
		  "?region=r-1" },
		{ 400, "<E><Code>RequestTimeout</Code></E>", CELL_UNAVAILABLE, "" },
		{ 502, "", CELL_UNAVAILABLE, "502" },
	};
	const struct s3 s3 = s3_of("https://h/b", "a:b");
	struct cell_error err;

	for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
		const struct egress_reply reply = { .status = rows[i].status };

		ck_assert_int_eq(s3_reply_fail(&s3, &reply,
					       xml_parse(bytes_of(rows[i].body), &arena),
					       &err),
				 rows[i].code);
		ck_assert_msg(strstr(err.text, rows[i].advice), "%s", err.text);
	}
}

TEST(parts_keep_the_limits_of_s3_and_hold_five_tebibytes)
{
	uint64_t sum = 0;

	ck_assert_uint_ge(s3_part_bytes(0), 5 << 20);
	ck_assert_uint_le(s3_part_bytes(S3_PARTS_MAX - 1), UINT64_C(5) << 30);
	for (unsigned i = 0; i < S3_PARTS_MAX; i++)
		sum += s3_part_bytes(i);
	ck_assert_uint_ge(sum, UINT64_C(5) << 40);
}

#include "protocol.h"

#include <cell/internal/text.h>

#define IS_AMONG(code, ...)                                                                  \
	strings_have((const char *const[]){ __VA_ARGS__ },                                   \
		     sizeof(const char *[]){ __VA_ARGS__ } / sizeof(char *), code)

const char *s3_header(const struct egress_reply *reply, const char *name)
{
	for (size_t i = 0; i < reply->n_headers; i++)
		if (strcmp(reply->headers[i].name, name) == 0)
			return reply->headers[i].value;
	return "";
}

/* A message shows the server's TEXT only if that is one short word. */
static const char *word_or_none(const char *text)
{
	return strlen(text) <= 48 && !text[strspn(text, S3_WORD_CHARACTERS)] ? text : "";
}

static int advise(const struct s3 *s3, const struct egress_reply *reply,
		  const struct xml_element *xml, struct cell_error *err)
{
	const char *code = word_or_none(xml_text(xml, "Code"));
	const char *region = word_or_none(xml_text(xml, "Region"));

	if (!*region)
		region = word_or_none(s3_header(reply, "x-amz-bucket-region"));
	if (IS_AMONG(code, "NoSuchKey", "NoSuchUpload"))
		return cell_fail(err, CELL_NOT_FOUND, "it has no such object");
	if (reply->status == 416)
		return cell_fail(err, CELL_DATA_LOSS, "the object is too short");
	if (IS_AMONG(code, "NoSuchBucket", "InvalidBucketName"))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"it has no such bucket; create it there, or correct the URL");
	if (IS_AMONG(code, "RequestTimeTooSkewed"))
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"its clock and this machine's differ too much; run: timedatectl set-ntp true");
	if (IS_AMONG(code, "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken",
		     "InvalidToken"))
		return cell_fail(err, CELL_FAILED_PRECONDITION,
				 "it refuses the key (%s); correct %s", code, s3->key.origin);
	/* Status 200 has an error if the server fails after it has begun to reply. */
	if ((reply->status >= 500 && reply->status != 501) || reply->status == 429 ||
	    reply->status == 408 || reply->status == 200 ||
	    IS_AMONG(code, "RequestTimeout", "OperationAborted"))
		return cell_fail(err, CELL_UNAVAILABLE, "it fails with HTTP %u %s",
				 reply->status, code);
	if (*region && strcmp(region, s3->location.region) != 0)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"the bucket is in another region; use its host, and end the URL with ?region=%s",
			region);
	if (reply->status == 401 || reply->status == 403)
		return cell_fail(
			err, CELL_FAILED_PRECONDITION,
			"it denies access; check the bucket's name, and give the key the rights that cell-s3(7) lists");
	return cell_fail(err, CELL_FAILED_PRECONDITION,
			 "it answers HTTP %u %s; check the URL and its region", reply->status,
			 *code ? code : "without an error of S3");
}

int s3_reply_fail(const struct s3 *s3, const struct egress_reply *reply,
		  const struct xml_element *xml, struct cell_error *err)
{
	return cell_wrap(err, advise(s3, reply, xml, err), "S3 at %s",
			 base_name(s3->location.server));
}

/* Read a number that END follows, and move *TEXT behind that. */
static bool number_read(const char **text, char end, uint64_t *ret)
{
	const size_t len = strspn(*text, "0123456789");

	if (!len || len > 18 || (*text)[len] != end)
		return false;
	*ret = strtoull(*text, NULL, 10);
	*text += len + 1;
	return true;
}

bool s3_reply_range(const struct egress_reply *reply, uint64_t *ret_offset,
		    uint64_t *ret_size)
{
	const char *range = text_after(s3_header(reply, "content-range"), "bytes ");
	const char *length = s3_header(reply, "content-length");
	uint64_t last;

	if (range)
		return number_read(&range, '-', ret_offset) &&
		       number_read(&range, '/', &last) && number_read(&range, '\0', ret_size);
	*ret_offset = 0;
	return reply->status == 200 && number_read(&length, '\0', ret_size);
}

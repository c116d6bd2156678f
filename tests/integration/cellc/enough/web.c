struct [[cell::message]] side { uint32_t length; };

[[web::wasm]]
static int twice(const struct side *in, struct side *out)
{
	out->length = 2 * in->length;
	return 0;
}

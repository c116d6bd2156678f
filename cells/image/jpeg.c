#include "jpeg.h"

#include <setjmp.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

/* These two need <stdio.h>. */
#include <jerror.h>
#include <jpeglib.h>

/* The last bytes of a picture's own data may be zeros. */
#define OWN_ZEROS 2

struct reading {
	struct jpeg_decompress_struct decoder;
	struct jpeg_error_mgr errors;
	jmp_buf failure;
	bool lacks_end, lacks_data, is_arithmetic;
	size_t excess_end; /* unused bytes lie before this offset; or 0 */
	size_t len;
};

static void on_error(j_common_ptr decoder)
{
	struct reading *reading = decoder->client_data;

	longjmp(reading->failure, 1);
}

/* libjpeg invents the marker at the end of the file, and grey for the data that it lacks. */
static void on_message(j_common_ptr decoder, int)
{
	struct reading *reading = decoder->client_data;

	switch (decoder->err->msg_code) {
	case JWRN_JPEG_EOF: reading->lacks_end = true; break;
	case JWRN_EXTRANEOUS_DATA:
		reading->excess_end = reading->len;
		if (!reading->lacks_end)
			reading->excess_end -= reading->decoder.src->bytes_in_buffer;
		break;
	case JWRN_HIT_MARKER:
	case JWRN_MUST_RESYNC:
	case JWRN_HUFF_BAD_CODE:
		reading->lacks_data = true;
		on_error(decoder);
		break;
	default: break;
	}
}

/* The first scans of common encoders leave out at most so many. */
#define MISSING_BITS_MAX 3

/*
 * A file that ends between two scans causes no warning. The standard lets an encoder omit
 * scans. So a file with its marker may lack the last bits, and the details of its colours.
 */
static bool has_coefficient(const struct reading *reading, int component, int k)
{
	const int n_missing_bits = reading->decoder.coef_bits[component][k]; /* -1: all */

	if (reading->lacks_end)
		return n_missing_bits == 0;
	if (n_missing_bits > MISSING_BITS_MAX)
		return false;
	return n_missing_bits >= 0 || (component > 0 && k > 0);
}

static bool has_all_scans(const struct reading *reading)
{
	const struct jpeg_decompress_struct *decoder = &reading->decoder;

	for (int i = 0; i < decoder->num_components; i++) {
		if (!decoder->comp_info[i].quant_table)
			return false;
		for (int k = 0; decoder->coef_bits && k < DCTSIZE2; k++)
			if (!has_coefficient(reading, i, k))
				return false;
	}
	return true;
}

/* False if libjpeg gives up, or cannot tell. */
static bool decode(struct reading *reading, const void *bytes)
{
	struct jpeg_decompress_struct *decoder = &reading->decoder;
	JSAMPARRAY row;

	if (setjmp(reading->failure))
		return false;
	jpeg_create_decompress(decoder);
	jpeg_mem_src(decoder, bytes, reading->len);
	(void)jpeg_read_header(decoder, TRUE);
	reading->is_arithmetic = decoder->arith_code;
	if (reading->is_arithmetic)
		return false;
	reading->excess_end = 0;
	decoder->scale_denom = DCTSIZE; /* the least work */
	(void)jpeg_start_decompress(decoder);
	row = decoder->mem->alloc_sarray((j_common_ptr)decoder, JPOOL_IMAGE,
					 decoder->output_width *
						 (unsigned)decoder->output_components,
					 1);
	while (decoder->output_scanline < decoder->output_height)
		(void)jpeg_read_scanlines(decoder, row, 1);
	reading->lacks_data = !has_all_scans(reading);
	return jpeg_finish_decompress(decoder);
}

static enum jpeg_state state_of(const void *bytes, size_t len, size_t *ret_excess_end)
{
	struct reading reading = { .decoder.client_data = &reading, .len = len };
	bool is_decoded;

	reading.decoder.err = jpeg_std_error(&reading.errors);
	reading.errors.error_exit = on_error;
	reading.errors.emit_message = on_message;
	is_decoded = decode(&reading, bytes);
	jpeg_destroy_decompress(&reading.decoder);
	*ret_excess_end = reading.excess_end;
	if (reading.is_arithmetic)
		return JPEG_ARITHMETIC;
	if (reading.lacks_data)
		return JPEG_LACKS_DATA;
	return is_decoded && reading.lacks_end ? JPEG_LACKS_ONLY_END : JPEG_OTHER;
}

/* Zeros are valid codes. So if some are left over, the picture must do without all of them.
 */
enum jpeg_state jpeg_check(const void *bytes, size_t len)
{
	const unsigned char *at = bytes;
	enum jpeg_state state;
	size_t end, n_zeros = 0;

	if (len < 2 || memcmp(bytes, "\xff\xd8", 2) != 0)
		return JPEG_OTHER;
	state = state_of(bytes, len, &end);
	if (state == JPEG_LACKS_DATA || state == JPEG_ARITHMETIC || !end)
		return state;
	/* libjpeg may have taken the marker that follows them. */
	if (end >= 2 && at[end - 2] == 0xff && at[end - 1] == JPEG_EOI)
		end -= 2;
	else if (at[end - 1] == 0xff)
		end--;
	while (n_zeros < end && !at[end - 1 - n_zeros])
		n_zeros++;
	if (n_zeros <= OWN_ZEROS ||
	    (end < len && memcmp(at + end, "\xff\xd9", MIN(len - end, 2)) != 0))
		return state;
	if (state_of(bytes, end - n_zeros + OWN_ZEROS, &end) == JPEG_LACKS_DATA)
		return JPEG_LACKS_DATA;
	return state;
}

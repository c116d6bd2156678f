#include "jpeg.h"

#include <setjmp.h>
#include <stdio.h>
#include <string.h>

/* These two need <stdio.h>. */
#include <jerror.h>
#include <jpeglib.h>

struct reading {
	struct jpeg_decompress_struct decoder;
	struct jpeg_error_mgr errors;
	jmp_buf failure;
	bool lacks_end;
};

static void on_error(j_common_ptr decoder)
{
	struct reading *reading = decoder->client_data;

	longjmp(reading->failure, 1);
}

/* libjpeg invents the marker at the end of the file, and warns again if it needs more data.
 */
static void on_message(j_common_ptr decoder, int level)
{
	struct reading *reading = decoder->client_data;
	const bool is_warning = level < 0;

	if (is_warning && reading->lacks_end)
		on_error(decoder);
	if (decoder->err->msg_code == JWRN_JPEG_EOF)
		reading->lacks_end = true;
}

/* A file that ends between two scans causes no warning. */
static bool has_all_scans(const struct jpeg_decompress_struct *decoder)
{
	for (int i = 0; i < decoder->num_components; i++) {
		if (!decoder->comp_info[i].quant_table)
			return false;
		for (int k = 0; decoder->coef_bits && k < DCTSIZE2; k++)
			if (decoder->coef_bits[i][k] != 0)
				return false;
	}
	return true;
}

static bool is_whole(struct reading *reading, const void *bytes, size_t len)
{
	struct jpeg_decompress_struct *decoder = &reading->decoder;
	JSAMPARRAY row;

	if (setjmp(reading->failure))
		return false;
	jpeg_create_decompress(decoder);
	jpeg_mem_src(decoder, bytes, len);
	(void)jpeg_read_header(decoder, TRUE);
	if (decoder->arith_code) /* that decoder does not warn of missing data */
		return false;
	decoder->scale_denom = DCTSIZE; /* the least work */
	(void)jpeg_start_decompress(decoder);
	row = decoder->mem->alloc_sarray((j_common_ptr)decoder, JPOOL_IMAGE,
					 decoder->output_width *
						 (unsigned)decoder->output_components,
					 1);
	while (decoder->output_scanline < decoder->output_height)
		(void)jpeg_read_scanlines(decoder, row, 1);
	return has_all_scans(decoder) && jpeg_finish_decompress(decoder);
}

bool jpeg_lacks_only_end(const void *bytes, size_t len)
{
	struct reading reading = { .decoder.client_data = &reading };
	bool has_picture;

	if (len < 2 || memcmp(bytes, "\xff\xd8", 2) != 0 ||
	    memcmp((const char *)bytes + len - 2, "\xff\xd9", 2) == 0)
		return false;
	reading.decoder.err = jpeg_std_error(&reading.errors);
	reading.errors.error_exit = on_error;
	reading.errors.emit_message = on_message;
	has_picture = is_whole(&reading, bytes, len);
	jpeg_destroy_decompress(&reading.decoder);
	return has_picture && reading.lacks_end;
}

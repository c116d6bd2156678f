#include <cell/internal/clock.h>
#include <cell/internal/out.h>

#include <limits.h>
#include <locale.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

/* A terminal narrower than this is not believed. */
#define WIDTH_MIN 20

/* ---- streams -------------------------------------------------------------------------- */

static size_t width_find(FILE *file)
{
	const char *columns = getenv("COLUMNS");
	struct winsize size;
	long n;

	if (ioctl(fileno(file), TIOCGWINSZ, &size) == 0 && size.ws_col >= WIDTH_MIN)
		return size.ws_col;
	n = columns ? strtol(columns, NULL, 10) : 0;
	return n >= WIDTH_MIN ? (size_t)n : 80;
}

struct out out_open(FILE *file, const char *when)
{
	const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");
	struct out out = { .file = file, .width = SIZE_MAX };

	out.is_terminal = isatty(fileno(file));
	if (out.is_terminal)
		out.width = width_find(file);
	out.is_colored = out.is_terminal && !(no_color && *no_color) && term &&
			 strcmp(term, "dumb") != 0;
	if (strcmp(when, "auto") != 0)
		out.is_colored = strcmp(when, "always") == 0;
	return out;
}

const char *out_style(const struct out *out, enum out_style style)
{
	static const char *const sequences[] = {
		[OUT_PLAIN] = "\033[0m", [OUT_BOLD] = "\033[1m",  [OUT_DIM] = "\033[2m",
		[OUT_GOOD] = "\033[32m", [OUT_WARN] = "\033[33m", [OUT_BAD] = "\033[31m",
	};

	return out->is_colored ? sequences[style] : "";
}

/* ---- text that came from elsewhere -------------------------------------------------------
 */

void out_locale_load(void)
{
	static bool is_loaded;

	/* Only how wide characters are; numbers stay as programs write them. */
	if (!is_loaded)
		(void)setlocale(LC_CTYPE, "");
	is_loaded = true;
}

/* A character as it is shown: itself, or how C writes it. */
struct glyph {
	char bytes[MB_LEN_MAX];
	size_t len;
	size_t columns;
};

static struct glyph glyph_escape(uint32_t c, bool is_byte)
{
	static const char letters[] = "abtnvfr"; /* from 7 on */
	struct glyph glyph;
	int len;

	if (c >= 7 && c <= 13)
		len = snprintf(glyph.bytes, sizeof glyph.bytes, "\\%c", letters[c - 7]);
	else
		len = snprintf(glyph.bytes, sizeof glyph.bytes,
			       is_byte || c < 0x80 ? "\\x%02x"
			       : c < 0x10000       ? "\\u%04x"
						   : "\\U%08x",
			       (unsigned)c);
	glyph.len = glyph.columns = (size_t)len;
	return glyph;
}

/* The next character of *TEXT, which moves past it. */
static struct glyph glyph_next(const char **text)
{
	const char *from = *text;
	mbstate_t state = { 0 };
	struct glyph glyph;
	wchar_t c;
	size_t n;

	if ((uint8_t)*from >= 0x80)
		out_locale_load();
	n = mbrtowc(&c, from, MB_CUR_MAX, &state);
	/* Our own messages have it, also where the locale has not. */
	if (n != strlen("…") && strncmp(from, "…", strlen("…")) == 0) {
		*text += strlen("…");
		return (struct glyph){ .bytes = "...", .len = 3, .columns = 3 };
	}
	if (n == (size_t)-1 || n == (size_t)-2 || n == 0) {
		*text += *from != '\0';
		return glyph_escape((uint8_t)*from, true);
	}
	*text += n;
	if (out_is_obeyed((uint32_t)c) || wcwidth(c) < 0)
		return glyph_escape((uint32_t)c, false);
	glyph.len = n;
	glyph.columns = (size_t)wcwidth(c);
	memcpy(glyph.bytes, from, n);
	return glyph;
}

size_t out_width(const char *text)
{
	size_t width = 0;

	while (*text)
		width += glyph_next(&text).columns;
	return width;
}

/* Copy TEXT to OUT until SIZE bytes or WIDTH columns are used up. */
static char *plain_copy(char *out, size_t size, size_t width, const char *text)
{
	size_t n = 0, used = 0;

	while (*text) {
		struct glyph glyph = glyph_next(&text);

		if (n + glyph.len >= size || used + glyph.columns > width)
			break;
		memcpy(out + n, glyph.bytes, glyph.len);
		n += glyph.len;
		used += glyph.columns;
	}
	out[n] = '\0';
	return out;
}

char *out_plain(char *out, size_t size, const char *text)
{
	return plain_copy(out, size, SIZE_MAX, text);
}

/* Lines stay lines. */
static void lines_put(FILE *file, const char *text)
{
	while (*text) {
		struct glyph glyph;

		if (*text == '\n') {
			(void)fputc(*text++, file);
			continue;
		}
		glyph = glyph_next(&text);
		(void)fwrite(glyph.bytes, glyph.len, 1, file);
	}
}

void out_printv(const struct out *out, enum out_style style, const char *format, va_list args)
{
	char *text = NULL;

	if (style != OUT_PLAIN)
		fputs(out_style(out, style), out->file);
	if (!out->is_terminal)
		vfprintf(out->file, format, args);
	else if (vasprintf(&text, format, args) >= 0)
		lines_put(out->file, text);
	free(text);
	if (style != OUT_PLAIN)
		fputs(out_style(out, OUT_PLAIN), out->file);
}

void out_print(const struct out *out, enum out_style style, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	out_printv(out, style, format, args);
	va_end(args);
}

/* ---- tables ------------------------------------------------------------------------------
 */

struct table_cell {
	char *text;
	size_t width;
	enum out_style style;
};

struct out_table {
	const struct out_column *columns;
	size_t n_columns;
	struct table_cell *cells;
	size_t n_cells;
	size_t size;
};

static void *must(void *memory)
{
	if (!memory) {
		fputs("out of memory\n", stderr);
		abort();
	}
	return memory;
}

struct out_table *out_table_new(const struct out_column *columns)
{
	struct out_table *table = must(calloc(1, sizeof *table));

	table->columns = columns;
	while (columns[table->n_columns].title)
		table->n_columns++;
	return table;
}

void out_table_free(struct out_table *table)
{
	if (!table)
		return;
	for (size_t i = 0; i < table->n_cells; i++)
		free(table->cells[i].text);
	free(table->cells);
	free(table);
}

void out_cell(struct out_table *table, enum out_style style, const char *format, ...)
{
	char *text = NULL, *plain;
	va_list args;

	va_start(args, format);
	if (vasprintf(&text, format, args) < 0)
		text = NULL;
	va_end(args);
	must(text);
	plain = must(malloc(OUT_PLAIN_SIZE(strlen(text))));
	(void)out_plain(plain, OUT_PLAIN_SIZE(strlen(text)), text);
	free(text);
	if (table->n_cells == table->size) {
		table->size = table->size ? 2 * table->size : 64;
		table->cells =
			must(realloc(table->cells, table->size * sizeof table->cells[0]));
	}
	table->cells[table->n_cells++] =
		(struct table_cell){ plain, out_width(plain), style };
}

size_t out_table_rows(const struct out_table *table)
{
	return table->n_cells / table->n_columns;
}

/* Between the columns of a table. */
#define GAP 2

/* Take from the widest columns that may shrink until TOTAL is MAX. */
static void widths_shrink(const struct out_table *table, size_t total, size_t max,
			  size_t *widths)
{
	while (total > max) {
		size_t widest = SIZE_MAX;

		for (size_t i = 0; i < table->n_columns; i++)
			if (table->columns[i].may_shrink &&
			    (widest == SIZE_MAX || widths[i] > widths[widest]))
				widest = i;
		if (widest == SIZE_MAX || widths[widest] <= 4)
			break;
		widths[widest]--;
		total--;
	}
}

/* What is left of a column that shrinks before another one leaves. */
#define SHRUNK_MIN 20

static size_t widths_least(const struct out_table *table, const size_t *widths)
{
	size_t total = 0;

	for (size_t i = 0; i < table->n_columns; i++) {
		bool shrinks = table->columns[i].may_shrink && widths[i] > SHRUNK_MIN;

		total += (shrinks ? SHRUNK_MIN : widths[i]) + (total && widths[i] ? GAP : 0);
	}
	return total;
}

/* Columns of width 0 are left out. */
static void widths_leave(const struct out_table *table, size_t max, size_t *widths)
{
	for (unsigned turn = 1; turn <= table->n_columns; turn++)
		for (size_t i = 0; i < table->n_columns; i++)
			if (table->columns[i].leaves == turn &&
			    widths_least(table, widths) > max)
				widths[i] = 0;
}

/* The width of each column, so that all fit into the terminal if those that may shrink or
 * leave do. */
static void widths_find(const struct out_table *table, size_t max, size_t *widths)
{
	size_t total = 0;

	for (size_t i = 0; i < table->n_columns; i++) {
		widths[i] = out_width(table->columns[i].title);
		for (size_t at = i; at < table->n_cells; at += table->n_columns)
			if (table->cells[at].width > widths[i])
				widths[i] = table->cells[at].width;
	}
	widths_leave(table, max, widths);
	for (size_t i = 0; i < table->n_columns; i++)
		total += widths[i] + (total && widths[i] ? GAP : 0);
	widths_shrink(table, total, max, widths);
}

/* A row in the making: blanks are written only when something follows them. */
struct row {
	const struct out *out;
	size_t gap; /* between cells */
	size_t blanks;
};

static void row_put(struct row *row, const char *text, size_t text_width, size_t width,
		    bool is_right, enum out_style style)
{
	const char *ellipsis = "";
	char *cut = NULL;
	size_t pad;

	if (!width)
		return;
	/* What is cut shows that it was. */
	if (text_width > width) {
		cut = must(malloc(strlen(text) + 1));
		text = plain_copy(cut, strlen(text) + 1, width - 1, text);
		text_width = out_width(text) + 1;
		out_locale_load();
		ellipsis = MB_CUR_MAX > 1 ? "…" : "~";
	}
	pad = width > text_width ? width - text_width : 0;
	row->blanks += is_right ? pad : 0;
	if (text_width) {
		fprintf(row->out->file, "%*s", (int)row->blanks, "");
		out_print(row->out, style, "%s%s", text, ellipsis);
		row->blanks = 0;
	}
	row->blanks += is_right ? row->gap : pad + row->gap;
	free(cut);
}

void out_table_print(const struct out_table *table, const struct out *out)
{
	size_t n = table->n_columns;
	size_t *widths = must(calloc(n, sizeof *widths));
	struct row row = { .out = out, .gap = GAP };

	if (table->n_cells) {
		widths_find(table, out->width, widths);
		for (size_t i = 0; i < n; i++)
			row_put(&row, table->columns[i].title,
				out_width(table->columns[i].title), widths[i],
				table->columns[i].is_right, OUT_BOLD);
		fputc('\n', out->file);
	}
	for (size_t i = 0; i < table->n_cells; i++) {
		const struct table_cell *cell = &table->cells[i];

		if (i % n == 0)
			row.blanks = 0;
		row_put(&row, cell->text, cell->width, widths[i % n],
			table->columns[i % n].is_right, cell->style);
		if (i % n == n - 1)
			fputc('\n', out->file);
	}
	free(widths);
}

void out_table_print_line(const struct out_table *table, const struct out *out)
{
	size_t total = 0, *widths = must(calloc(table->n_columns, sizeof *widths));
	struct row row = { .out = out, .gap = 1 };

	for (size_t i = 0; i < table->n_cells; i++) {
		size_t least = out_width(table->columns[i].title);

		widths[i] = table->cells[i].width > least ? table->cells[i].width : least;
		total += widths[i] + (total && widths[i]);
	}
	widths_shrink(table, total, out->width, widths);
	for (size_t i = 0; i < table->n_cells; i++)
		row_put(&row, table->cells[i].text, table->cells[i].width, widths[i],
			table->columns[i].is_right, table->cells[i].style);
	fputc('\n', out->file);
	free(widths);
}

/* ---- numbers for people -------------------------------------------------------------------
 */

/* VALUE in units of BASE, with one digit after the point while it is below 100. */
static char *scaled(char out[OUT_NUMBER_SIZE], double value, double base,
		    const char *const *units)
{
	while (value >= base - 0.5 && units[1]) {
		value /= base;
		units++;
	}
	/* The first unit counts whole things. */
	(void)snprintf(out, OUT_NUMBER_SIZE,
		       value < 100 && value != (double)(uint64_t)value ? "%.1f%s" : "%.0f%s",
		       value, *units);
	return out;
}

char *out_bytes(char out[OUT_NUMBER_SIZE], uint64_t bytes)
{
	static const char *const units[] = { "B", "K", "M", "G", "T", NULL };

	return scaled(out, (double)bytes, 1024, units);
}

char *out_count(char out[OUT_NUMBER_SIZE], double count)
{
	static const char *const units[] = { "", "k", "M", "G", NULL };

	return scaled(out, count, 1000, units);
}

char *out_duration(char out[OUT_NUMBER_SIZE], uint64_t ns)
{
	static const char *const units[] = { "ns", "us", "ms", "s", NULL };
	uint64_t s = ns / 1000000000;

	if (ns == 0)
		return strcpy(out, "0s");
	if (s < 60)
		return scaled(out, (double)ns, 1000, units);
	if (s < 3600)
		(void)snprintf(out, OUT_NUMBER_SIZE, "%um%02us", (unsigned)(s / 60),
			       (unsigned)(s % 60));
	else if (s < 86400)
		(void)snprintf(out, OUT_NUMBER_SIZE, "%uh%02um", (unsigned)(s / 3600),
			       (unsigned)(s / 60 % 60));
	else
		(void)snprintf(out, OUT_NUMBER_SIZE, "%ud%02uh", (unsigned)(s / 86400),
			       (unsigned)(s / 3600 % 24));
	return out;
}

/* ---- waiting
 * -------------------------------------------------------------------------------- */

void out_progress(struct out_progress *progress, const char *format, ...)
{
	static const char wheel[] = { '|', '/', '-', '\\' };
	char text[256], line[256];
	uint64_t now = clock_ns(CLOCK_MONOTONIC);
	va_list args;

	if (!progress->since_ns)
		progress->since_ns = now;
	if (!progress->out->is_terminal)
		return;
	va_start(args, format);
	(void)vsnprintf(text, sizeof text, format, args);
	va_end(args);
	(void)plain_copy(line, sizeof line, progress->out->width - 16, text);
	fprintf(progress->out->file, "\r\033[K%c %s %.1fs",
		wheel[progress->turns++ % sizeof wheel], line,
		(double)(now - progress->since_ns) / 1e9);
	fflush(progress->out->file);
	progress->is_shown = true;
}

void out_progress_end(struct out_progress *progress)
{
	if (!progress->is_shown)
		return;
	fputs("\r\033[K", progress->out->file);
	fflush(progress->out->file);
	progress->is_shown = false;
}

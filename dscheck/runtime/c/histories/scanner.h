/* Splits the lines of a trace file into columns.
 *
 * The fields that differ from event to event go into columns. The rest of a line is its *template*: a valid line of the
 * same format, which many events share and which Python parses once. A line that the scanner does not fully understand
 * has no template, and Python parses it as usual. */
#ifndef DSCHECK_SCANNER_H
#define DSCHECK_SCANNER_H

#include <stddef.h>
#include <stdint.h>

enum dialect { DIALECT_JSON, DIALECT_EDN, DIALECT_JEPSEN_LOG };

enum column {
    /* These hold the number of a text in the column's table. Apart from templates, the texts are JSON. */
    COLUMN_TEMPLATE,
    COLUMN_KEY,
    COLUMN_VALUE,
    COLUMN_OPERATION, /* a string or an integer */
    COLUMN_MESSAGE,   /* a string or an integer */
    COLUMN_LOCK,      /* a string or an integer */
    COLUMN_CLOCK,     /* the names in a vector clock, as an array */
    /* These hold an integer. */
    COLUMN_SEQUENCE,
    COLUMN_TIME,
    COLUMN_LAMPORT,
    COLUMN_STEP,
    COLUMN_TERM,
    COLUMN_LINE_START,  /* the offset of the line in the text */
    COLUMN_FIRST_COUNT, /* the offset of the vector clock in `counts` */
    COLUMNS,
    COLUMN_NONE = COLUMNS, /* for a field that is validated and then dropped */
};

#define TEXT_COLUMNS (COLUMN_CLOCK + 1)
#define NO_TEXT (-1)
#define NO_INTEGER INT64_MIN

struct scanned_field {
    const char *name;
    uint32_t length;
    uint32_t column;
};

struct scan_request {
    const char *text; /* valid UTF-8 that ends with a newline */
    uint64_t length;
    uint64_t lines; /* the number of newlines */
    const struct scanned_field *fields;
    uint32_t field_count;
    uint32_t dialect;
    int64_t *cells;  /* output: COLUMNS arrays of `lines + 1` cells; the last cells hold only the two offsets */
    int64_t *counts; /* output: the entries of all vector clocks; needs room for `length / 4` */
};

struct scan;

#pragma GCC visibility push(default)

/* Fill the outputs of the request, and return the tables of texts. NULL if memory is refused. */
struct scan *scan_lines(const struct scan_request *);
/* The texts of a column, each followed by a newline. */
const char *scan_texts(const struct scan *, uint32_t column, uint64_t *length);
void scan_free(struct scan *);

#pragma GCC visibility pop

#endif

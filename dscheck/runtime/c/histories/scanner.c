/* Scans JSON lines, EDN maps and the lines of Jepsen logs. */
#include "histories/scanner.h"

#include "histories/syntax.h"
#include "histories/texts.h"

#define SCRATCH_SLACK 16 /* for the brackets and constants that a template adds to a line */

struct scan {
    struct text_table tables[TEXT_COLUMNS];
};

/* What has been found in the current line. */
struct line {
    const struct scan_request *request;
    struct span texts[TEXT_COLUMNS];
    int64_t integers[COLUMNS];
    unsigned seen; /* a bit per column */
    char *template_end;
    char *scratch_end; /* for texts that do not appear verbatim in the line */
    int64_t *counts_end;
};

static struct span between(const char *start, const char *end)
{
    return (struct span){start, (size_t)(end - start)};
}

static void append(char **output, const char *start, const char *end)
{
    memcpy(*output, start, (size_t)(end - start));
    *output += end - start;
}

static const struct scanned_field *field_named(const struct scan_request *request, struct span name)
{
    for (uint32_t index = 0; index < request->field_count; index++) {
        const struct scanned_field *field = &request->fields[index];
        if (field->length != name.length)
            continue;
        size_t equal = 0;
        while (equal < name.length && field->name[equal] == name.start[equal])
            equal++;
        if (equal == name.length)
            return field;
    }
    return NULL;
}

/* False if the line has given the column a value already. */
static bool claim(struct line *line, uint32_t column)
{
    bool is_first = column == COLUMN_NONE || !(line->seen >> column & 1);
    line->seen |= 1u << column;
    return is_first;
}

static const char *integer_field(struct line *line, uint32_t column, const char *at)
{
    int64_t least = column == COLUMN_SEQUENCE ? 1 : column == COLUMN_LAMPORT ? 0 : -INT64_MAX;
    at = decimal_integer(at, &line->integers[column]);
    return at && line->integers[column] >= least ? at : NULL;
}

/* --- JSON --------------------------------------------------------------------------------------------------------- */

/* A member's name. With an escape, it could be another spelling of a field that has a column. */
static const char *json_name(const char *at)
{
    if (*at++ != '"' || *at == '#')
        return NULL;
    for (; *at != '"'; at++)
        if ((unsigned char)*at < ' ' || *at == '\\')
            return NULL;
    return at + 1;
}

static const char *json_colon(const char *at)
{
    at = json_space(at);
    return *at == ':' ? json_space(at + 1) : NULL;
}

static const char *json_clock(struct line *line, const char *at)
{
    char *names = line->scratch_end;
    if (*at != '{')
        return NULL;
    do {
        const char *name = json_space(at + 1);
        const char *name_end = json_string(name);
        int64_t count;
        if (!name_end || !(at = json_colon(name_end)) || !(at = decimal_integer(at, &count)) || count < 0)
            return NULL;
        *line->counts_end++ = count;
        *line->scratch_end++ = ',';
        append(&line->scratch_end, name, name_end);
        at = json_space(at);
    } while (*at == ',');
    *names = '[';
    *line->scratch_end++ = ']';
    line->texts[COLUMN_CLOCK] = between(names, line->scratch_end);
    return *at == '}' ? at + 1 : NULL;
}

static const char *json_field(struct line *line, uint32_t column, const char *at)
{
    const char *end;
    int64_t ignored;
    if (!claim(line, column))
        return NULL;
    if (column == COLUMN_NONE) /* Python never sees it, so it could not report a repeated name. */
        return json_unambiguous_value(at);
    if (*at == 'n' && column != COLUMN_STEP)
        return json_value(at);
    if (column == COLUMN_CLOCK)
        return json_clock(line, at);
    if (column >= TEXT_COLUMNS)
        return integer_field(line, column, at);
    if (column == COLUMN_KEY || column == COLUMN_VALUE)
        end = json_value(at);
    else
        end = *at == '"' ? json_string(at) : decimal_integer(at, &ignored);
    if (end)
        line->texts[column] = between(at, end);
    return end;
}

/* Whether a column can hold a value. Any other `lock` or `term`, such as a quoted term, stays in the template. */
static bool fits_column(uint32_t column, const char *at)
{
    int64_t number;
    if (column != COLUMN_LOCK && column != COLUMN_TERM)
        return true;
    if (*at == '"')
        return column == COLUMN_LOCK;
    const char *end = decimal_integer(at, &number);
    return end && end == json_value(at) && number >= 0;
}

/* Whether the template keeps a field with the value 0, because its presence or its position matters. */
static bool has_placeholder(uint32_t column)
{
    return column == COLUMN_STEP || column == COLUMN_LOCK || column == COLUMN_TERM;
}

static bool json_line(struct line *line, const char *at)
{
    char *template = line->template_end;
    uint64_t dropped = 0; /* a bit per field. Two fields that share one merely make the line irregular. */
    at = json_space(at);
    if (*at != '{')
        return false;
    do {
        const char *name = json_space(at + 1);
        const char *name_end = json_name(name);
        if (!name_end || !(at = json_colon(name_end)))
            return false;
        const struct scanned_field *field = field_named(line->request, between(name + 1, name_end - 1));
        if (field && !fits_column(field->column, at))
            field = NULL;
        if (field && field->column == COLUMN_NONE) {
            uint64_t bit = (uint64_t)1 << (field - line->request->fields) % 64;
            if (dropped & bit)
                return false;
            dropped |= bit;
        }
        if (field && has_placeholder(field->column)) {
            *line->template_end++ = ',';
            append(&line->template_end, name, at);
            *line->template_end++ = '0';
        }
        at = field ? json_field(line, field->column, at) : json_value(at);
        if (!at)
            return false;
        if (!field) {
            *line->template_end++ = ',';
            append(&line->template_end, name, at);
        }
        at = json_space(at);
    } while (*at == ',');
    if (*at != '}' || *json_space(at + 1) != '\n' || line->template_end == template)
        return false;
    *template = '{';
    *line->template_end++ = '}';
    return true;
}

/* --- EDN ---------------------------------------------------------------------------------------------------------- */

static const char *edn_field(struct line *line, uint32_t column, const char *at)
{
    char *json = line->scratch_end;
    const char *end = claim(line, column) ? edn_as_json(at, &line->scratch_end) : NULL;
    if (!end || column == COLUMN_NONE || *json == 'n')
        return end;
    if (column == COLUMN_KEY || column == COLUMN_VALUE) {
        line->texts[column] = between(json, line->scratch_end);
        return end;
    }
    return column >= TEXT_COLUMNS ? integer_field(line, column, at) : NULL;
}

static bool edn_line(struct line *line, const char *at)
{
    at = edn_space(at);
    const char *after_tag = literal(at, "#jepsen.history.Op");
    at = literal(after_tag ? after_tag : at, "{");
    if (!at)
        return false;
    *line->template_end++ = '{';
    for (at = edn_space(at); *at != '}'; at = edn_space(at)) {
        const char *name = at;
        const char *name_end = edn_keyword(name);
        if (!name_end)
            return false;
        const struct scanned_field *field = field_named(line->request, between(name + 1, name_end));
        at = field ? edn_field(line, field->column, edn_space(name_end)) : edn_extent(edn_space(name_end));
        if (!at)
            return false;
        if (!field) {
            append(&line->template_end, name, at);
            *line->template_end++ = ' ';
        }
    }
    *line->template_end++ = '}';
    return *edn_space(at + 1) == '\n';
}

/* --- Jepsen logs -------------------------------------------------------------------------------------------------- */

/* Skip the logger's prefix. Nothing before it may resemble the start of an operation. */
static const char *logger_prefix(const char *at)
{
    for (; !literal(at, "jepsen."); at++) {
        bool may_be_space = (unsigned char)*at <= ' ' || (unsigned char)*at > '~';
        if (*at == '\n' || (may_be_space && at[1] == ':'))
            return NULL;
    }
    static const char *const loggers[] = {"jepsen.util - ", "jepsen.util: ", "jepsen.print - ", "jepsen.print: "};
    const char *end = NULL;
    for (size_t index = 0; !end && index < sizeof loggers / sizeof *loggers; index++)
        end = literal(at, loggers[index]);
    return end;
}

/* The process, type and function, each followed by a tab. */
static const char *log_columns(const char *at)
{
    int64_t process;
    at = decimal_integer(at, &process);
    for (int keyword = 0; at && keyword < 2; keyword++)
        at = *at == '\t' ? edn_keyword(at + 1) : NULL;
    return at ? literal(at, "\t") : NULL;
}

/* The template is a line of `history.txt` whose value is nil. */
static bool log_line(struct line *line, const char *start, const char *newline)
{
    static const char nil[] = "nil";
    const char *value = log_columns(start);
    if (!value && (start = logger_prefix(start)))
        value = log_columns(start);
    const char *error = value ? edn_field(line, COLUMN_VALUE, value) : NULL;
    if (!error || (*error != '\t' && error != newline))
        return false;
    append(&line->template_end, start, value);
    append(&line->template_end, nil, nil + strlen(nil));
    append(&line->template_end, error, newline);
    return true;
}

/* --- all lines ---------------------------------------------------------------------------------------------------- */

static bool understand(struct line *line, const char *start, const char *newline)
{
    switch (line->request->dialect) {
    case DIALECT_JSON:
        return json_line(line, start);
    case DIALECT_EDN:
        return edn_line(line, start);
    default:
        return log_line(line, start, newline);
    }
}

static int64_t *cell(const struct scan_request *request, uint32_t column, uint64_t row)
{
    return request->cells + column * (request->lines + 1) + row;
}

static void clear(struct line *line)
{
    memset(line->texts, 0, sizeof line->texts);
    for (uint32_t column = TEXT_COLUMNS; column < COLUMN_LINE_START; column++)
        line->integers[column] = NO_INTEGER;
    line->seen = 0;
}

static bool store(struct scan *scan, const struct line *line, uint64_t row)
{
    for (uint32_t column = 0; column < TEXT_COLUMNS; column++) {
        int64_t number = NO_TEXT;
        if (line->texts[column].length && (number = text_number(&scan->tables[column], line->texts[column])) < 0)
            return false;
        *cell(line->request, column, row) = number;
    }
    for (uint32_t column = TEXT_COLUMNS; column < COLUMN_LINE_START; column++)
        *cell(line->request, column, row) = line->integers[column];
    return true;
}

static bool scan_all(struct scan *scan, const struct scan_request *request, struct array *buffer)
{
    struct line line = {.request = request, .counts_end = request->counts};
    const char *start = request->text;
    for (uint64_t row = 0;; row++) {
        int64_t *first_count = line.counts_end;
        *cell(request, COLUMN_LINE_START, row) = start - request->text;
        *cell(request, COLUMN_FIRST_COUNT, row) = first_count - request->counts;
        if (row == request->lines)
            return true;
        const char *newline = memchr(start, '\n', request->length - (size_t)(start - request->text));
        size_t room = EDN_GROWTH * (size_t)(newline - start) + SCRATCH_SLACK;
        if (!array_reserve(buffer, 2, room))
            return false;
        char *template = buffer->data;
        line.template_end = template;
        line.scratch_end = template + room;
        clear(&line);
        if (understand(&line, start, newline)) {
            line.texts[COLUMN_TEMPLATE] = between(template, line.template_end);
        } else {
            clear(&line);
            line.counts_end = first_count;
        }
        if (!store(scan, &line, row))
            return false;
        start = newline + 1;
    }
}

struct scan *scan_lines(const struct scan_request *request)
{
    struct array buffer = {0};
    struct scan *scan = calloc(1, sizeof *scan);
    if (scan && !scan_all(scan, request, &buffer)) {
        scan_free(scan);
        scan = NULL;
    }
    array_free(&buffer);
    return scan;
}

const char *scan_texts(const struct scan *scan, uint32_t column, uint64_t *length)
{
    *length = scan->tables[column].joined_length;
    return scan->tables[column].joined.data;
}

void scan_free(struct scan *scan)
{
    for (uint32_t column = 0; column < TEXT_COLUMNS; column++)
        text_table_free(&scan->tables[column]);
    free(scan);
}

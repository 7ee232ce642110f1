/* Recognisers for JSON (RFC 8259) and EDN. They must agree with the Python parsers on everything that they accept. */
#include "histories/syntax.h"

#include <string.h>

#define MAX_DEPTH 32
#define MAX_COMPARED_NAMES 64
#define MAX_INTEGER_DIGITS 19
#define MAX_NUMBER_LENGTH 40
#define MAX_EXPONENT_DIGITS 2 /* together with the length, this keeps a number finite */

static const char *digits(const char *at)
{
    if (!is_digit(*at))
        return NULL;
    while (is_digit(*at))
        at++;
    return at;
}

const char *decimal_integer(const char *at, int64_t *value)
{
    bool negative = *at == '-';
    const char *first = at + negative;
    uint64_t magnitude = 0;
    for (at = first; is_digit(*at); at++)
        magnitude = 10 * magnitude + (uint64_t)(*at - '0');
    if (at == first || at - first > MAX_INTEGER_DIGITS || magnitude > INT64_MAX)
        return NULL;
    if (*first == '0' && (negative || at - first > 1))
        return NULL;
    *value = negative ? -(int64_t)magnitude : (int64_t)magnitude;
    return at;
}

/* --- JSON --------------------------------------------------------------------------------------------------------- */

static bool is_hexadecimal(char character)
{
    return is_digit(character) || (character >= 'a' && character <= 'f') || (character >= 'A' && character <= 'F');
}

/* `at` follows a backslash. */
static const char *json_escape(const char *at)
{
    if (*at != 'u')
        return *at && strchr("\"\\/bfnrt", *at) ? at + 1 : NULL;
    for (int digit = 1; digit <= 4; digit++)
        if (!is_hexadecimal(at[digit]))
            return NULL;
    bool is_surrogate = (at[1] == 'd' || at[1] == 'D') && at[2] >= '8';
    return is_surrogate ? NULL : at + 5;
}

const char *json_string(const char *at)
{
    if (*at++ != '"' || *at == '#')
        return NULL;
    while (*at != '"') {
        if ((unsigned char)*at < ' ')
            return NULL;
        if (*at++ != '\\')
            continue;
        at = json_escape(at);
        if (!at || (at[-1] == '"' && *at == '#')) /* Python decodes the tags of any line that contains `"#` */
            return NULL;
    }
    return at + 1;
}

static const char *json_number(const char *start)
{
    const char *at = start + (*start == '-');
    at = *at == '0' ? at + 1 : digits(at);
    if (at && *at == '.')
        at = digits(at + 1);
    if (at && (*at == 'e' || *at == 'E')) {
        const char *exponent = at + 1 + (at[1] == '+' || at[1] == '-');
        at = digits(exponent);
        if (at && at - exponent > MAX_EXPONENT_DIGITS)
            return NULL;
    }
    return at && at - start <= MAX_NUMBER_LENGTH ? at : NULL;
}

/* Add a name, with its quotes, to those of an object. False if it may be among them, as any with an escape may. */
static bool add_name(const char **names, int *count, const char *name, const char *end)
{
    size_t length = (size_t)(end - name);
    if (*count == MAX_COMPARED_NAMES || memchr(name, '\\', length))
        return false;
    for (int index = 0; index < *count; index++)
        if (!memcmp(names[index], name, length)) /* An earlier name is followed by at least this one. */
            return false;
    names[(*count)++] = name;
    return true;
}

static const char *json_nested(const char *at, int depth, bool distinct_names);

static const char *json_collection(const char *at, int depth, bool distinct_names)
{
    const char *names[MAX_COMPARED_NAMES];
    int name_count = 0;
    bool is_object = *at == '{';
    char closing = is_object ? '}' : ']';
    at = json_space(at + 1);
    if (*at == closing)
        return at + 1;
    while (depth < MAX_DEPTH) {
        if (is_object) {
            const char *end = json_string(at);
            if (!end || (distinct_names && !add_name(names, &name_count, at, end)))
                return NULL;
            if (!(at = literal(json_space(end), ":")))
                return NULL;
        }
        at = json_nested(json_space(at), depth + 1, distinct_names);
        if (!at)
            return NULL;
        at = json_space(at);
        if (*at != ',')
            return *at == closing ? at + 1 : NULL;
        at = json_space(at + 1);
    }
    return NULL;
}

static const char *json_nested(const char *at, int depth, bool distinct_names)
{
    switch (*at) {
    case '"':
        return json_string(at);
    case '[':
    case '{':
        return json_collection(at, depth, distinct_names);
    case 'n':
        return literal(at, "null");
    case 't':
        return literal(at, "true");
    case 'f':
        return literal(at, "false");
    default:
        return json_number(at);
    }
}

const char *json_value(const char *at)
{
    return json_nested(at, 0, false);
}

const char *json_unambiguous_value(const char *at)
{
    return json_nested(at, 0, true);
}

/* --- EDN ---------------------------------------------------------------------------------------------------------- */

static bool is_letter(char character)
{
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z');
}

static bool is_one_of(char character, const char *choices)
{
    for (; *choices; choices++)
        if (character == *choices)
            return true;
    return false;
}

/* A keyword, symbol or number, up to a delimiter. */
static const char *edn_atom(const char *start)
{
    const char *at = start;
    while (is_letter(*at) || is_digit(*at) || (*at != ' ' && is_one_of(*at, ":-_./?!*+<>=")))
        at++;
    return at > start && is_one_of(*at, " ,]}\t\n)") ? at : NULL;
}

const char *edn_keyword(const char *at)
{
    return *at == ':' ? edn_atom(at + 1) : NULL;
}

static char closing_bracket(char opening)
{
    return opening == '[' ? ']' : opening == '(' ? ')' : '}';
}

static void write_text(char **output, const char *start, const char *end)
{
    memcpy(*output, start, (size_t)(end - start));
    *output += end - start;
}

static const char *edn_atom_as_json(const char *at, char **output)
{
    static const char null[] = "null";
    const char *end = *at == ':' ? edn_keyword(at) : edn_atom(at);
    int64_t ignored;
    if (!end)
        return NULL;
    if (*at == ':') {
        *(*output)++ = '"';
        write_text(output, at + 1, end);
        *(*output)++ = '"';
    } else if (literal(at, "nil") == end) {
        write_text(output, null, null + strlen(null));
    } else if (decimal_integer(at, &ignored) == end || literal(at, "true") == end || literal(at, "false") == end) {
        write_text(output, at, end);
    } else {
        return NULL;
    }
    return end;
}

static const char *edn_nested_as_json(const char *at, char **output, int depth)
{
    if (*at == '"') {
        const char *end = json_string(at);
        if (!end || memchr(at, '\\', (size_t)(end - at)))
            return NULL;
        write_text(output, at, end);
        return end;
    }
    if (*at != '[' && *at != '(')
        return edn_atom_as_json(at, output);
    char closing = closing_bracket(*at);
    *(*output)++ = '[';
    at = edn_space(at + 1);
    while (*at != closing) {
        if (depth == MAX_DEPTH || !(at = edn_nested_as_json(at, output, depth + 1)))
            return NULL;
        at = edn_space(at);
        if (*at != closing)
            *(*output)++ = ',';
    }
    *(*output)++ = ']';
    return at + 1;
}

const char *edn_as_json(const char *at, char **output)
{
    return edn_nested_as_json(at, output, 0);
}

static const char *edn_nested_extent(const char *at, int depth)
{
    if (*at == '"')
        return json_string(at);
    if (literal(at, "#{"))
        at++;
    if (!is_one_of(*at, "[({"))
        return edn_atom(at);
    char closing = closing_bracket(*at);
    for (at = edn_space(at + 1); *at != closing; at = edn_space(at))
        if (depth == MAX_DEPTH || !(at = edn_nested_extent(at, depth + 1)))
            return NULL;
    return at + 1;
}

const char *edn_extent(const char *at)
{
    return edn_nested_extent(at, 0);
}

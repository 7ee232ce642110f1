/* Recognisers for the common subsets of JSON and EDN.
 *
 * Each function takes a position in a line that ends with a newline, and returns the position after what it recognised,
 * or NULL. None reads beyond the newline. NULL does not mean that the text is invalid, only that Python parses it. */
#ifndef DSCHECK_SYNTAX_H
#define DSCHECK_SYNTAX_H

#include <stdbool.h>
#include <stdint.h>

static inline bool is_digit(char character)
{
    return character >= '0' && character <= '9';
}

static inline const char *json_space(const char *at)
{
    while (*at == ' ' || *at == '\t')
        at++;
    return at;
}

/* Tabs are left out, because they separate the columns of a Jepsen log. */
static inline const char *edn_space(const char *at)
{
    while (*at == ' ' || *at == ',')
        at++;
    return at;
}

/* Exactly these characters. */
static inline const char *literal(const char *at, const char *expected)
{
    for (; *expected; at++, expected++)
        if (*at != *expected)
            return 0;
    return at;
}

/* A decimal integer without leading zeros whose magnitude is below 2^63. */
const char *decimal_integer(const char *at, int64_t *value);

/* A string that is not a tag such as "#set", and has no escaped surrogate. */
const char *json_string(const char *at);
/* A valid value whose strings are as above, and whose numbers and nesting are of moderate size. */
const char *json_value(const char *at);
/* Such a value in which no object repeats a name. */
const char *json_unambiguous_value(const char *at);

/* A keyword, including its colon. */
const char *edn_keyword(const char *at);
/* Nil, a Boolean, an integer, a keyword, a string without escapes, or a vector or list of such values. Writes it as
 * JSON and advances `*output`, by at most EDN_GROWTH times the length of the input. */
const char *edn_as_json(const char *at, char **output);
#define EDN_GROWTH 2
/* The extent of a value without comments, tags or characters. The value is not validated. */
const char *edn_extent(const char *at);

#endif

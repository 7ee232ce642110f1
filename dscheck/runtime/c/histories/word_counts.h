/* Counts some words in each line of a text, in one pass. */
#ifndef DSCHECK_WORD_COUNTS_H
#define DSCHECK_WORD_COUNTS_H

#include <stdint.h>

enum { MIN_COUNTED_WORD = 3 }; /* bytes */

#pragma GCC visibility push(default)

/* Add to `counts`, which has a row of `lines` numbers for each word, how often each line has the word, up to 2.
 *
 * `starts` has the offset of each line, and then that of the end. `words` has `count` rows of `width` bytes: a word of
 * at least `MIN_COUNTED_WORD` bytes in lower case, and a zero. It also counts in capitals, and within longer words. */
void count_words(const uint8_t *text, const int64_t *starts, uint64_t lines, const uint8_t *words, uint64_t count,
                 uint64_t width, uint8_t *counts);

#pragma GCC visibility pop

#endif

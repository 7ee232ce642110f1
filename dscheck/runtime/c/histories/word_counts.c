/* A table of the words' first three letters rules out nearly all positions. */
#include "histories/word_counts.h"

#include <stdbool.h>

#define HASHES (1u << 15)

/* The last five bits of a letter are the same in both cases. */
static unsigned hash_at(const uint8_t *at)
{
    return (at[0] & 31u) << 10 | (at[1] & 31u) << 5 | (at[2] & 31u);
}

static bool begins_with(const uint8_t *at, const uint8_t *end, const uint8_t *word)
{
    for (; *word; word++, at++)
        if (at == end || (*at >= 'A' && *at <= 'Z' ? *at | 0x20 : *at) != *word)
            return false;
    return true;
}

void count_words(const uint8_t *text, const int64_t *starts, uint64_t lines, const uint8_t *words, uint64_t count,
                 uint64_t width, uint8_t *counts)
{
    bool may_begin_word[HASHES] = {false};
    for (uint64_t i = 0; i < count; i++)
        may_begin_word[hash_at(words + i * width)] = true;
    for (uint64_t line = 0; line < lines; line++) {
        const uint8_t *end = text + starts[line + 1];
        for (const uint8_t *at = text + starts[line]; end - at >= MIN_COUNTED_WORD; at++) {
            if (!may_begin_word[hash_at(at)])
                continue;
            for (uint64_t i = 0; i < count; i++)
                if (begins_with(at, end, words + i * width) && counts[i * lines + line] < 2)
                    counts[i * lines + line]++;
        }
    }
}

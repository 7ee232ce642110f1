/* A hash table of strings with linear probing. */
#include "histories/texts.h"

#include "store/hash.h"

#define FIRST_SLOT_COUNT 1024

static uint64_t hash_text(struct span text)
{
    const uint64_t multiplier = UINT64_C(0xe7037ed1a0b428db);
    uint64_t hash = UINT64_C(0x9e3779b97f4a7c15) ^ text.length;
    size_t done = 0;
    for (; done + sizeof(word) <= text.length; done += sizeof(word)) {
        word chunk;
        memcpy(&chunk, text.start + done, sizeof chunk);
        hash = fold(hash ^ chunk, multiplier);
    }
    word tail = 0;
    for (; done < text.length; done++)
        tail = tail << 8 | (unsigned char)text.start[done];
    return fold(fold(hash, multiplier) ^ tail, multiplier);
}

static bool grow_slots(struct text_table *table)
{
    size_t count = table->slot_count ? 4 * table->slot_count : FIRST_SLOT_COUNT;
    uint32_t *slots = calloc(count, sizeof *slots);
    if (!slots)
        return false;
    const struct text_entry *entries = table->entries.data;
    for (uint32_t entry = 0; entry < table->count; entry++) {
        size_t slot = entries[entry].hash & (count - 1);
        while (slots[slot])
            slot = (slot + 1) & (count - 1);
        slots[slot] = entry + 1;
    }
    free(table->slots);
    table->slots = slots;
    table->slot_count = count;
    return true;
}

static bool append_entry(struct text_table *table, struct span text, uint64_t hash)
{
    if (!array_reserve(&table->entries, (size_t)table->count + 1, sizeof(struct text_entry)) ||
        !array_reserve(&table->joined, table->joined_length + text.length + 1, 1))
        return false;
    struct text_entry *entries = table->entries.data;
    entries[table->count++] = (struct text_entry){hash, table->joined_length, text.length};
    char *copy = (char *)table->joined.data + table->joined_length;
    memcpy(copy, text.start, text.length);
    copy[text.length] = '\n';
    table->joined_length += text.length + 1;
    return true;
}

int64_t text_number(struct text_table *table, struct span text)
{
    if (2 * (size_t)table->count >= table->slot_count && !grow_slots(table))
        return -1;
    uint64_t hash = hash_text(text);
    size_t slot = hash & (table->slot_count - 1);
    for (; table->slots[slot]; slot = (slot + 1) & (table->slot_count - 1)) {
        const struct text_entry *entry = (struct text_entry *)table->entries.data + table->slots[slot] - 1;
        if (entry->hash == hash && entry->length == text.length &&
            !memcmp((char *)table->joined.data + entry->offset, text.start, text.length))
            return table->slots[slot] - 1;
    }
    if (!append_entry(table, text, hash))
        return -1;
    table->slots[slot] = table->count;
    return table->count - 1;
}

void text_table_free(struct text_table *table)
{
    array_free(&table->joined);
    array_free(&table->entries);
    free(table->slots);
    *table = (struct text_table){0};
}

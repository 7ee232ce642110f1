/* The append-only journal from which another process can restore a partition. For each level it holds the new slot codes
 * and dictionary values, the blocks of the queue and the trail, and the counts and findings so far. The shards are
 * rebuilt from the levels. */
#include <errno.h>
#include <stdio.h>

#include "partition/internal.h"

static bool put(FILE *file, const void *data, size_t bytes)
{
    return fwrite(data, 1, bytes, file) == bytes;
}

static bool get(FILE *file, void *data, size_t bytes)
{
    return fread(data, 1, bytes, file) == bytes;
}

static bool put_slot_codes(struct partition *partition, FILE *file)
{
    const struct buffer *codes = &partition->exported;
    return put(file, &codes->bytes, sizeof codes->bytes) && put(file, codes->space.data, codes->bytes);
}

static bool get_slot_codes(struct partition *partition, FILE *file)
{
    struct buffer *codes = &partition->exported;
    bool done = get(file, &codes->bytes, sizeof codes->bytes) &&
                space_extend(&partition->supply, &codes->space, codes->bytes) &&
                get(file, codes->space.data, codes->bytes) && import_codes(partition, codes->space.data, NULL);
    partition->codes_saved = partition->program->encoding->log_length;
    return done && codes_update(&partition->codes);
}

static bool put_values(struct partition *partition, FILE *file)
{
    bool done = true;
    for (unsigned part = 0; done && part < partition->codes.parts; part++) {
        struct dictionary *dictionary = &partition->codes.dictionaries[part];
        done = put(file, &dictionary->count, sizeof dictionary->count);
        while (done && dictionary->saved < dictionary->count)
            done = put(file, value_numbered(dictionary, dictionary->saved++), sizeof(word));
        done = done && put(file, (const void *)dictionary->places, partition->codes.words * sizeof(word));
    }
    return done;
}

/* The parts get the same number of code bits as before, but in another order, so their `places` are read last. */
static bool get_values(struct partition *partition, FILE *file)
{
    bool done = true;
    word value;
    for (unsigned part = 0; done && part < partition->codes.parts; part++) {
        struct dictionary *dictionary = &partition->codes.dictionaries[part];
        done = get(file, &dictionary->saved, sizeof dictionary->saved);
        for (uint32_t number; done && dictionary->count < dictionary->saved;)
            done = get(file, &value, sizeof(word)) && codes_number(&partition->codes, dictionary, value, &number);
        done = done && get(file, (void *)dictionary->places, partition->codes.words * sizeof(word));
    }
    codes_tidy(&partition->codes);
    return done;
}

static bool put_states(struct partition *partition, FILE *file)
{
    bool done = put(file, &partition->states, sizeof partition->states);
    for (uint64_t ordinal = partition->expanded; done && ordinal < partition->states;) {
        const struct block *codes = tape_find(&partition->queue, ordinal), *trail = tape_find(&partition->trail, ordinal);
        done = put(file, trail, sizeof *trail + trail->bytes) && put(file, codes, sizeof *codes + codes->bytes);
        ordinal += codes->count;
    }
    return done;
}

static const unsigned char *get_block(struct partition *partition, FILE *file, struct tape *tape, struct block *head)
{
    unsigned char *data = get(file, head, sizeof *head) ? tape_append(&partition->supply, tape, head) : NULL;
    return data && get(file, data, head->bytes) ? data : NULL;
}

/* Insert the candidates into the shards only, since they are already on the tapes. */
static void fill_shards(struct partition *partition)
{
    partition_deduplicate(partition);
    partition_store(partition, 0);
}

static bool get_states(struct partition *partition, FILE *file)
{
    uint64_t end;
    if (!get(file, &end, sizeof end))
        return false;
    for (unsigned turn = 0; partition->states < end; turn++) {
        struct lane *lane = &partition->lanes[turn % partition->options.threads];
        struct block head;
        const unsigned char *code;
        if (halted(partition->search) || !get_block(partition, file, &partition->trail, &head) ||
            !(code = get_block(partition, file, &partition->queue, &head)))
            return false;
        for (uint32_t i = 0, bytes = head.bytes / head.count; i < head.count; i++, code += bytes) {
            read_code(lane, code, bytes);
            (void)add_candidate(lane, lane->code, (struct origin){0, 0});
        }
        partition->states += head.count;
        if (lane->count * candidate_bytes(lane) > round_bytes(partition))
            fill_shards(partition);
    }
    return true;
}

static bool put_counts(struct search *search, FILE *file)
{
    struct search_report report;
    search_get_report(search, &report);
    return put(file, &report.transitions, sizeof report.transitions) &&
           put(file, search_fired(search), search->model->rules * sizeof *search->fired) &&
           put(file, search_branches(search), 2 * (size_t)search->model->branches) &&
           put(file, search->findings, search->numbers.count * sizeof *search->findings);
}

static bool get_counts(struct search *search, FILE *file)
{
    struct worker *worker = search->worker_list[0];
    return get(file, (void *)&worker->transitions, sizeof worker->transitions) &&
           get(file, worker->fired, search->model->rules * sizeof *worker->fired) &&
           get(file, worker->branches, 2 * (size_t)search->model->branches) &&
           get(file, search->findings, search->numbers.count * sizeof *search->findings);
}

int partition_save(struct partition *partition, const char *path)
{
    if (!codes_update(&partition->codes) || !export_codes(partition, &partition->codes_saved))
        return 0; /* the status reports that the memory is full */
    FILE *file = os_open_file(path, "ab");
    if (!file)
        return errno;
    bool done = put_slot_codes(partition, file) && put_values(partition, file) && put_states(partition, file) &&
                put_counts(partition->search, file);
    int error = done ? 0 : errno;
    return fclose(file) == 0 ? error : errno;
}

int partition_restore(struct partition *partition, const char *path, uint64_t bytes)
{
    FILE *file = os_open_file(path, "rb");
    if (!file)
        return errno;
    bool done = true;
    while (done && os_file_position(file) < bytes) {
        done = get_slot_codes(partition, file) && get_values(partition, file) && get_states(partition, file) &&
               get_counts(partition->search, file);
        if (done)
            partition_advance(partition, partition->search->findings);
    }
    fclose(file);
    fill_shards(partition);
    return done || halted(partition->search) ? 0 : EIO;
}

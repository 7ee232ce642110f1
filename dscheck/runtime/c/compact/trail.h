/* The encoding of a state's origin in about one byte. States are stored in the order of their parents, so the difference
 * from the previous parent is small. It gets three bits and the successor index five; larger values continue in
 * LEB128. */
#ifndef DSCHECK_TRAIL_H
#define DSCHECK_TRAIL_H

#include <stdint.h>

#define NO_SOURCE UINT64_MAX
#define MAX_TRAIL_BYTES 16 /* of one origin */
#define FAR_SOURCE 7
#define LATE_STEP 31

/* Successor number `step` of the state at position `source`; with NO_SOURCE, the initial state of that number. */
struct __attribute__((packed)) origin {
    uint64_t source;
    uint32_t step;
};

static inline unsigned char *write_rest(unsigned char *at, uint64_t rest)
{
    for (; rest > 127; rest >>= 7)
        *at++ = (unsigned char)(rest | 128);
    *at++ = (unsigned char)rest;
    return at;
}

static inline uint64_t read_rest(const unsigned char **at)
{
    uint64_t rest = 0;
    for (unsigned shift = 0;; shift += 7) {
        rest |= (uint64_t)(**at & 127) << shift;
        if (*(*at)++ < 128)
            return rest;
    }
}

/* Write an origin and return the end of its bytes. `before` is the previous source, or 0 at the start of a block. */
static inline unsigned char *trail_write(unsigned char *at, uint64_t before, struct origin origin)
{
    uint64_t distance = origin.source - before;
    *at++ = (unsigned char)((distance < FAR_SOURCE ? distance : FAR_SOURCE) << 5 |
                            (origin.step < LATE_STEP ? origin.step : LATE_STEP));
    if (distance >= FAR_SOURCE)
        at = write_rest(at, distance - FAR_SOURCE);
    return origin.step < LATE_STEP ? at : write_rest(at, origin.step - LATE_STEP);
}

static inline struct origin trail_read(const unsigned char **at, uint64_t before)
{
    unsigned first = *(*at)++;
    struct origin origin = {before + (first >> 5), first & LATE_STEP};
    if (first >> 5 == FAR_SOURCE)
        origin.source += read_rest(at);
    if (origin.step == LATE_STEP)
        origin.step += (uint32_t)read_rest(at);
    return origin;
}

#endif

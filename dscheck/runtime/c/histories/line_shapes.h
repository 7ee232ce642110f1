/* Groups the lines of a log by their shape: the text in which each byte of a number or an id is masked. */
#ifndef DSCHECK_LINE_SHAPES_H
#define DSCHECK_LINE_SHAPES_H

#include <stdint.h>

/* The masks. No UTF-8 text has these bytes, so equal shapes have their values at the same offsets. */
enum { MASK_OF_FIRST_LETTER = 0xfd, MASK_OF_DIGIT = 0xfe, MASK_OF_ID = 0xff };

#pragma GCC visibility push(default)

/* Mask the values of some lines in place, and number their shapes from 0 in order of appearance.
 *
 * `text` has `length` bytes, and a newline after each of its `lines` lines. `shapes` receives the number of each
 * line's shape, and `starts` the offset of each line and then that of the end.
 * Return the number of shapes, or -1 if memory is refused or the text has other lines than that. */
int64_t number_shapes(uint8_t *text, uint64_t length, uint64_t lines, int64_t *shapes, int64_t *starts);

#pragma GCC visibility pop

#endif

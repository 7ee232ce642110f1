"""What the readers of all formats share: sources, options, and the syntax of lines, fields, clocks and times.

This is the lowest layer of reading. It takes a line apart, but does not decide whether the line announces a leader or a
lock; `logs.meaning` does that. Take the line `db-1  | 10:00:01 INFO elected term=2`:

1. `files.sources` streams it from a file or a pipe, decompressed and with its line number.
2. `service_logs.log_envelopes` separates the container `db-1` from the text of the service.
3. `service_logs.log_lines` finds the timestamp, the level, the message and the pair `term=2`.
4. After `logs.meaning` has chosen the native fields, `fields.EventBuilder` validates them and builds the event. It has
   the timestamp parsed by `times`.

Read `read_options` first, since every reader takes these, and then `fields` and `skipped_lines`. The other modules each
handle one notation, such as `edn`, `json_text` and `clock_parsing`, or one question, such as who wrote a record
(`origins` and `writer_labels`). `bulk_reading` and `word_queries` only make long files faster to read.

A change must keep these invariants:

- Every line that does not become an event is counted in `skipped_lines`. If it may have been an event, it is also
  reported in `Trace.unparsed`, which prevents an acceptance. `signals` has the whole vocabulary for that question.
- A fast path gives the same events, notes and errors as the ordinary parser, to which it leaves every irregular line.
- A query of `word_queries` may select too many lines, but never too few.
- An invalid field is reported with its file and line.
- Nothing here imports `logs.meaning` or `logs.readers`.
"""

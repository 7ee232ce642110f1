"""`dscheck sweep`: checks a spec under several settings, and reports what comes out instead of expecting it.

rows              plans one row for each added fault or combination of values
cells             decides every property of one row
timing_rows       evaluates one row of a timing block
bisection         chooses the rows of `--bisect` from the results so far
restarts          finds the passes that a restart may have caused
empty_variations  warns about rows in which nothing new happens
tables            assembles the rows, with what they leave out
running           runs the rows of all tables. Start reading at `sweep_paths` there.

Each row is a check with some `--set` options. `verdicts.hidden_runs` lets no property hold in a row in which a run-time
error or a violated assumption may have hidden runs.
"""

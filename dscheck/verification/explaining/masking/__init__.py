"""Hides the secrets that a report has taken from a log, or from the output of a program.

Hundreds of messages quote a line or a value, so none of them masks anything. Checks compare what was logged, and
`masked` rewrites the finished result, from which every format is rendered:

    statements  says which secrets the user has written: the template `password={pw}`, or a spec's `token = Node[0]`
    texts       masks one text, also where a secret has lost its surroundings: `pw=hunter2`, or `…ter2@db`
    results     finds the texts of a result, and the lines that it cites

`traces.wording.secrets` recognizes a secret by its surroundings, as in `password=hunter2`. A word that is shown without
any of its line has lost those, so `SkippedValue.shown` asks that module itself.
"""

"""Turns files into traces. From the bottom up:

| Package | Question |
|---|---|
| `syntax` | Which lines, fields and times does the text contain? |
| `meaning` | Which node wrote a line, and which event do its fields or a mapping file make of it? |
| `readers` | Which format has the file, and what is its trace? |
| `templates` | Which events do the templates of a rule file find in it? |
| `runs` | Which files belong to one run, and what is their joint trace? |

`go_tests` adds to several of these steps what is peculiar to the output of `go test`.
"""

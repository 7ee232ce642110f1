"""The tables of `dscheck sweep` as text, CSV and HTML.

`grids` arranges the cells and `remarks` words what qualifies them, for both `as_text` and `as_html`.
"""

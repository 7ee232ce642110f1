"""Explains why a log does not fit its spec, after the search has rejected it.

These modules also choose the finding's kind and its rejected event. The checker then tries other interpretations of the
log according to those two, such as that some steps were not printed, so changing them can change a verdict.
"""

"""Unwraps the log lines in the exports of log collectors."""

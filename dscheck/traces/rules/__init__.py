"""Checks the rules of a rule file on a trace, in every order in which its events may have happened."""

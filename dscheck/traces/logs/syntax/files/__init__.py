"""Finds the files that the user names, and streams their lines, also from compressed files and pipes."""

"""Decides what a rejection blames."""

"""Submissions in the sandbox."""

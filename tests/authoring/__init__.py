"""Founders and authors at their own machines."""

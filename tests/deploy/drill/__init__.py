"""Incidents on a launched subnet, and the pages that they cause."""

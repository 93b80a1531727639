"""The files in deploy/, and installed services."""

"""End-to-end tests, which run the executable. See docs/TESTING.md."""

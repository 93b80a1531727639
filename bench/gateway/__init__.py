"""The gateway benchmark. Start it with run.py."""

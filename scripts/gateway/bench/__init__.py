"""The gateway benchmark. Start it with the script `run`."""

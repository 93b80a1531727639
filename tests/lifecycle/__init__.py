"""Seats, upgrades and relaunches of real nodes."""

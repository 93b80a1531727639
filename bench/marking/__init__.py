"""Studies of the cross-marking rule. Start them with study.py."""

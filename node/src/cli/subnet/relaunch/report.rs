//! Describes what a successor carries over, and what it changes on purpose.

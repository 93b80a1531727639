"""`python -m ganglion_bittensor` is the command `ganglion-bittensor`."""

from .cli import main

raise SystemExit(main())

//! The `ganglion` binary.

use ganglion_base::exit::Exit;

fn main() -> Exit {
    ganglion::cli::main()
}

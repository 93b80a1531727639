//! Restarts a scorer that an answer has damaged without any crash, stall or error in `score`.
//!
//! An answer can change the process's global state: leave it in another directory, or block its only
//! child process. Such damage shows in one of two ways.
//!
//! Symptom | How it is recognised | File
//! ---|---|---
//! `make_task` fails | The host reports that, and the process has handled an answer | `draws`
//! Every answer gets 0 | An answer that earned before is replayed, and gets 0 too | `zeros`
//!
//! Either way the round counts for nobody, and the scorer is restarted. Zeros alone restart nothing,
//! because all miners may really have answered badly, and a scorer may keep state in memory.
//!
//! Nobody is blamed, so a rival that repeats the damage costs further rounds. Only the scorer's
//! author can prevent that, by handling each answer in a process of its own.
//!
//! Nothing is replayed into a scorer with `weigh`, which may count every repeat for the miner. It is
//! only restarted when `make_task` fails.

mod draws;
mod zeros;

pub(super) use self::zeros::ZeroCheck;

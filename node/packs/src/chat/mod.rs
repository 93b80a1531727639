//! The packs `chat-fidelity` and `chat-quiz`.
//!
//! # Why an answer has several readings
//!
//! The scorer learns a model's format from fixed texts, once per round. Honest answers can still
//! differ from what the reference would write:
//!
//! * A model may spell a text with other tokens than its tokenizer, and a server may trim white
//!   space. So the scorer goes back up to three tokens from one that would reject the answer, and
//!   tries the other acceptable tokens that fit the text. White space may be added only at the ends
//!   of the answer, of its reasoning and of markers.
//! * A `SentencePiece` tokenizer puts a space before each text. So the scorer tokenises the answer
//!   behind a newline, and drops that.
//! * A template may show past answers differently from new ones. So the answer's text goes after
//!   the generation prompt, and never through the template.
//! * A model may have several end tokens. The scorer accepts each one at which `llama-server`
//!   stops. With vLLM, it accepts the template's and those of the common model families.
//! * A template may insert the server's date. So the scorer also tries the other days that are
//!   today in some time zone.
//! * A server may ignore a request's switch for reasoning. So the scorer also tries the prompt
//!   without the switch.

pub(crate) mod call;
mod dates;
pub(crate) mod format;
pub(crate) mod judge;
mod llama;
pub(crate) mod prompts;
pub(crate) mod quiz;
pub(crate) mod reference;
mod structured;
mod transcript;
mod vllm;
mod walk;

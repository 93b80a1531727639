//! The line with which a founder tells its public keys to whoever launches.
//!
//! ```text
//! ganglion-founder:HOTKEY,COLDKEY,SEED_TAIL,CHECKSUM
//! ```

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_config::LineForm;
use ganglion_config::invitation::InvitationError;
use ganglion_types::{Digest, GenesisParticipant, Rao, Role};

const FORM: LineForm = LineForm { prefix: "ganglion-founder:", tag: "ganglion/founder" };
/// Half the length of a seed tail, so that one is found despite a wrong character.
const TAIL_CHARS_MIN: usize = 32;

pub(crate) fn write(founder: &GenesisParticipant) -> String {
    let tail = founder.seed_tail.unwrap_or(Digest::ZERO).to_hex();
    FORM.write(&format!("{},{},{tail}", founder.hotkey, founder.coldkey))
}

/// Reads the line of the `number`-th founder, who gets no stake yet.
pub(crate) fn read(number: usize, text: &str) -> Result<GenesisParticipant, Failure> {
    let invalid = |why| {
        Failure::input(Code::FOUNDER_LINE, format!("invalid line of founder {number}: {why}"))
    };
    // Mail wraps and quotes lines.
    let text: String =
        text.chars().filter(|c| c.is_ascii_alphanumeric() || "-:,".contains(*c)).collect();
    let damaged = || invalid("its checksum does not match, so a character is wrong or missing");
    let body = FORM.find_body(&text).map_err(|error| match error {
        InvitationError::Prefix => invalid("it must begin with `ganglion-founder:`"),
        InvitationError::Checksum => damaged(),
        _ => invalid("it has two founders' lines; give each as an argument of its own"),
    })?;

    if has_remains(&text, body) {
        return Err(invalid("it has a second, damaged line; give each as an argument of its own"));
    }

    let [hotkey, coldkey, tail] = body.split(',').collect::<Vec<_>>()[..] else {
        return Err(damaged());
    };
    Ok(GenesisParticipant {
        hotkey: hotkey.parse().map_err(|_| damaged())?,
        coldkey: coldkey.parse().map_err(|_| damaged())?,
        role: Role::Validator,
        stake: Rao::ZERO,
        seed_tail: Some(Digest::from_hex(tail).ok_or_else(damaged)?),
    })
}

/// Returns whether `text` has parts of a line other than the intact one with this `body`.
fn has_remains(text: &str, body: &str) -> bool {
    // A reply may quote the same line again.
    let rest = text.replace(body, " ");
    let is_unmatched = |(at, _): (usize, &str)| !rest[at + FORM.prefix.len()..].starts_with(' ');
    let has_prefix = rest.to_ascii_lowercase().match_indices(FORM.prefix).any(is_unmatched);
    // The prefix itself may be what is damaged.
    let mut hex_runs = rest.split(|c: char| !c.is_ascii_hexdigit());
    has_prefix || hex_runs.any(|run| run.len() >= TAIL_CHARS_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ganglion_config::keys::KeyPair;

    #[test]
    fn a_line_survives_mail_but_no_changed_character() {
        let [hot, cold] = [1, 2].map(|byte| KeyPair::from_seed(&[byte; 32]));
        let founder = GenesisParticipant {
            hotkey: hot.hotkey(),
            coldkey: cold.coldkey(),
            role: Role::Validator,
            stake: Rao::ZERO,
            seed_tail: Some(Digest::new([3; 32])),
        };
        let line = write(&founder);
        let mailed = format!("> G{}\r\n> {} Thanks, and bye.", &line[1..70], &line[70..]);
        assert_eq!(read(1, &mailed).ok(), Some(founder.clone()));

        for at in 0..line.len() {
            let shortened = format!("{}{}", &line[..at], &line[at + 1..]);
            assert!(read(1, &shortened).is_err(), "{shortened}");
        }

        let other = write(&GenesisParticipant { hotkey: cold.hotkey(), ..founder });
        assert!(read(1, &format!("{line}\n> {line}")).is_ok());
        for at in 0..other.len() {
            let damaged = format!("{}{}", &other[..at], &other[at + 1..]);
            assert!(read(1, &format!("{line} {damaged}")).is_err(), "{damaged}");
            assert!(read(1, &format!("{damaged} {line}")).is_err(), "{damaged}");
        }
    }
}

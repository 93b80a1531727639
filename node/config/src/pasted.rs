//! Lines that people paste from mail and chat: a prefix, fields, and a checksum.

use ganglion_types::sign::tagged_hash;

use crate::invitation::{InvitationError, PeerAddress};

/// Maximum number of fields searched for the checksum; more than a valid line has.
const FIELDS_MAX: usize = 32;
const CHECKSUM_DIGITS: usize = 8;

/// One kind of line.
#[derive(Clone, Copy, Debug)]
pub struct LineForm {
    /// Its start, in lower case.
    pub prefix: &'static str,
    /// The tag of its checksum.
    pub tag: &'static str,
}

impl LineForm {
    fn checksum(self, body: &str) -> String {
        tagged_hash(self.tag, &[body.as_bytes()]).to_hex()[..CHECKSUM_DIGITS].into()
    }

    /// Returns the line with these fields, which commas separate.
    #[must_use]
    pub fn write(self, body: &str) -> String {
        format!("{}{body},{}", self.prefix, self.checksum(body))
    }

    /// Returns the part of `text` between the prefix and a matching checksum.
    ///
    /// # Errors
    /// If the text has no such line, or two different ones.
    pub fn find_body(self, text: &str) -> Result<&str, InvitationError> {
        // Phones capitalise the first word of a message.
        let lowercase = text.to_ascii_lowercase();
        let mut starts = lowercase.match_indices(self.prefix).peekable();
        starts.peek().ok_or(InvitationError::Prefix)?;

        let mut bodies = starts.filter_map(|(start, _)| {
            let rest = &text[start + self.prefix.len()..];
            let mut ends = rest.match_indices(',').take(FIELDS_MAX).map(|(end, _)| end);
            ends.find(|end| rest[end + 1..].starts_with(&self.checksum(&rest[..*end])))
                .map(|end| &rest[..end])
        });
        let body = bodies.next().ok_or(InvitationError::Checksum)?;
        if bodies.any(|other| other != body) {
            return Err(InvitationError::Form("the text has two different invitations"));
        }
        Ok(body)
    }
}

/// Warns of a host that counts as a name only because it is no valid IP address.
#[must_use]
pub fn address_warning(address: &PeerAddress) -> Option<String> {
    let name = address.as_str().strip_prefix("/dns")?.split('/').nth(1)?;
    // No top-level domain is a number.
    name.trim_end_matches('.').rsplit('.').next()?.parse::<u64>().ok()?;
    Some(format!("{name} is neither an IP address nor a host name, so nobody can dial it."))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::{KeyPair, peer_id};

    #[test]
    fn a_mistyped_ip_address_draws_a_warning() {
        let id = peer_id(&KeyPair::from_seed(&[1; 32]).hotkey()).to_string();
        let warns = |host| address_warning(&PeerAddress::at(&format!("{host}:1"), &id).unwrap());
        assert!(
            ["127.0.1", "127.0.0.256", "127.0.0.1.7800"].map(warns).iter().all(Option::is_some)
        );
        assert_eq!(["127.0.0.1", "1.example.org", "node1"].map(warns), [None, None, None]);
    }
}

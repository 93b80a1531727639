//! Inclusion lists whose header and body have both arrived.
//!
//! Header and body are joined once, when the later of the two arrives, because every list, late
//! item and early vote triggers a read of all lists, and a body may contain 1,600 ids.

use std::sync::Arc;

use ganglion_consensus::agreement::inclusion::List;
use ganglion_types::{Digest, Hotkey, InclusionList, Item, ItemId, ListBody, inject};

use super::Close;

impl Close {
    /// Returns the inclusion list body with this digest.
    #[must_use]
    pub fn body(&self, digest: &Digest) -> Option<&ListBody> {
        self.bodies.get(digest).map(Arc::as_ref)
    }

    /// Stores the header of an inclusion list.
    pub(super) fn store_header(&mut self, list: &InclusionList, item: &Item) {
        let id = item.id();
        self.lists.insert(id, (list.clone(), item.clone()));
        self.join(id);
    }

    /// Stores a list body if a stored header refers to it.
    pub(super) fn store_body(&mut self, body: ListBody) {
        let digest = body.digest();
        let lists = self.lists.iter().filter(|(_, (list, _))| list.body == digest);
        let lists: Vec<ItemId> = lists.map(|(id, _)| *id).collect();
        if lists.is_empty() || self.bodies.contains_key(&digest) {
            return;
        }
        self.bodies.insert(digest, Arc::new(body));
        for id in lists {
            self.join(id);
        }
    }

    fn join(&mut self, id: ItemId) {
        let Some((list, item)) = self.lists.get(&id) else { return };
        let Some(body) = self.bodies.get(&list.body) else { return };
        if let Ok(joined) = List::new(item, Arc::clone(body)) {
            self.joined.insert(id, joined);
            self.demanded = None;
        }
    }

    /// Returns one inclusion list per member whose header and body have both arrived: its first,
    /// or else its second. The body of the first may have been lost with the member's disk.
    pub(super) fn complete(&self) -> Vec<List> {
        inject!(Bug::MemberCitedTwice, return self.joined.values().cloned().collect());
        let complete = self
            .first
            .iter()
            .filter_map(|(member, id)| self.joined(id).or_else(|| self.complete_second(member)));
        complete.cloned().collect()
    }

    fn complete_second(&self, member: &Hotkey) -> Option<&List> {
        let mut complete = self.second.iter().filter_map(|id| self.joined(id));
        complete.find(|list| list.header().signer == *member)
    }

    /// Returns an inclusion list with its body, or `None` if either part is missing or they do not
    /// match.
    pub(super) fn joined(&self, id: &ItemId) -> Option<&List> {
        self.joined.get(id)
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Body, Epoch, SubnetId, sign};

    use super::*;
    use crate::close::voting::Recovered;

    const LISTS: u8 = 64;

    fn list(member: u8, body: &ListBody) -> (InclusionList, Item) {
        let key = ed25519_dalek::SigningKey::from_bytes(&[member; 32]);
        let signer: Hotkey = sign::hotkey_of(&key);
        let epoch = Epoch::new(1);
        let count = body.ids().len().try_into().unwrap();
        let list = InclusionList { signer, epoch, time: 1, body: body.digest(), count };
        let item = Item::sign(SubnetId::new([1; 32]), Body::InclusionList(list.clone()), &key);
        (list, item)
    }

    #[test]
    fn header_and_body_are_joined_once_whichever_comes_first() {
        let mut close = Close::new(Epoch::new(1), &mut Recovered::default());
        for member in 1..=LISTS {
            let body = ListBody::new(vec![ItemId::new([member / 2; 32])]).unwrap();
            let (list, item) = list(member, &body);
            close.first.insert(list.signer, item.id());
            close.store_header(&list, &item);
            // Every second list shares its body with the previous one, so the body is already
            // stored.
            if close.body(&list.body).is_none() {
                assert_eq!(close.complete().len(), usize::from(member) - 1);
                close.store_body(body);
            }
            assert_eq!(close.complete().len(), usize::from(member));
        }
        // The joined lists are cached, so they are available without hashing the bodies again.
        close.bodies.clear();
        assert_eq!(close.complete().len(), usize::from(LISTS));
    }
}

//! Inclusion lists whose header and body have both arrived.
//!
//! Header and body are joined once, when the later of the two arrives, because every list, late
//! item and early vote triggers a read of all lists, and a body may contain 1,600 ids.

use std::sync::Arc;

use ganglion_consensus::agreement::inclusion::List;
use ganglion_types::injected::{self, Bug};
use ganglion_types::{Digest, InclusionList, Item, ItemId, ListBody};

use super::Close;

impl Close {
    /// A list body by digest.
    #[must_use]
    pub fn body(&self, digest: &Digest) -> Option<&ListBody> {
        self.bodies.get(digest).map(Arc::as_ref)
    }

    /// Holds the header of a list.
    pub(super) fn hold(&mut self, list: &InclusionList, item: &Item) {
        let id = item.id();
        self.lists.insert(id, (list.clone(), item.clone()));
        self.join(id);
    }

    /// Holds a body for the lists that name it, if there is one.
    pub(super) fn hold_body(&mut self, body: ListBody) {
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
        if let Ok(whole) = List::new(item, Arc::clone(body)) {
            self.whole.insert(id, whole);
            self.demanded = None;
        }
    }

    /// First lists, header and body, of every member that has both here.
    pub(super) fn complete(&self) -> Vec<List> {
        if injected::is(Bug::MemberCitedTwice) {
            return self.whole.values().cloned().collect();
        }
        self.first.values().filter_map(|id| self.whole(id)).cloned().collect()
    }

    /// A list with its body; `None` if one is missing or they do not belong together.
    pub(super) fn whole(&self, id: &ItemId) -> Option<&List> {
        self.whole.get(id)
    }
}

#[cfg(test)]
mod tests {
    use ganglion_types::{Body, Epoch, Hotkey, SubnetId, sign};

    use super::*;
    use crate::close::voting::Recovered;

    const LISTS: u8 = 64;

    fn list(member: u8, body: &ListBody) -> (InclusionList, Item) {
        let key = ed25519_dalek::SigningKey::from_bytes(&[member; 32]);
        let signer: Hotkey = sign::hotkey_of(&key);
        let (epoch, count) = (Epoch::new(1), body.ids().len().try_into().unwrap());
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
            close.hold(&list, &item);
            // Every second one finds the body that it shares with the one before.
            if close.body(&list.body).is_none() {
                assert_eq!(close.complete().len(), usize::from(member) - 1);
                close.hold_body(body);
            }
            assert_eq!(close.complete().len(), usize::from(member));
        }
        // Nothing is hashed again: there is nothing left to hash.
        close.bodies.clear();
        assert_eq!(close.complete().len(), usize::from(LISTS));
    }
}

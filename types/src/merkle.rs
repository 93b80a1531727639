//! Binary Merkle trees over byte strings.
//!
//! ```text
//! leaf(x)    = blake3( 0x00 ‖ x )
//! node(l, r) = blake3( 0x01 ‖ l ‖ r )
//! root       = blake3( 0x02 ‖ count u64 BE ‖ top )     top = 32 zero bytes for no leaves
//! ```
//! An odd node at the end of a level moves up unchanged. The count in the root makes the shape, and
//! so the length of every proof, unambiguous.
//!
//! A proof consists of the leaf's index and the siblings on its path to the root, lowest first. An
//! odd node at the end of a level has no sibling and adds nothing to the proof.

use crate::codec::{self, Canonical, DecodeError};
use crate::preimage::Preimage;
use crate::{Digest, proto};

/// Maximum number of siblings in a proof: one per bit of the leaf count.
pub const PROOF_NODES_MAX: usize = 64;

/// Proof that a leaf is at a given index of a tree, which anyone with the root can verify.
///
/// # Examples
/// ```
/// use ganglion_types::merkle;
///
/// let leaves = ["a", "b", "c"];
/// let root = merkle::root(leaves);
/// let proof = merkle::prove(leaves, 1).expect("the index is in range");
/// assert!(merkle::verify_proof(&root, b"b", &proof));
/// assert!(!merkle::verify_proof(&root, b"c", &proof));
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MerkleProof {
    /// The index of the leaf, starting at 0.
    pub index: u64,
    /// The number of leaves in the tree, greater than `index`.
    pub count: u64,
    /// The sibling hashes on the path from the leaf to the root, lowest first.
    pub siblings: Vec<Digest>,
}

impl Canonical for MerkleProof {
    type Proto = proto::MerkleProof;

    fn to_proto(&self) -> proto::MerkleProof {
        proto::MerkleProof {
            index: self.index,
            count: self.count,
            siblings: self.siblings.iter().map(|node| node.as_bytes().to_vec()).collect(),
        }
    }

    fn from_proto(proto: proto::MerkleProof) -> Result<Self, DecodeError> {
        if proto.index >= proto.count {
            return Err(DecodeError::field("index", "must be below count"));
        }
        if proto.siblings.len() > PROOF_NODES_MAX {
            return Err(DecodeError::field("siblings", "has too many entries"));
        }
        let siblings = proto.siblings.iter();
        let siblings = siblings.map(|node| codec::hash32("siblings", node, Digest::new));
        Ok(Self {
            index: proto.index,
            count: proto.count,
            siblings: siblings.collect::<Result<_, _>>()?,
        })
    }
}

/// Builds the proof for the leaf at `index`; `None` if it is out of range. Hashes the entire tree.
pub fn prove<T: AsRef<[u8]>>(
    leaves: impl IntoIterator<Item = T>,
    index: usize,
) -> Option<MerkleProof> {
    let mut level: Vec<Digest> = leaves.into_iter().map(|bytes| leaf(bytes.as_ref())).collect();
    let count = u64::try_from(level.len()).ok()?;
    level.get(index)?;

    let mut at = index;
    let mut siblings = Vec::new();
    while level.len() > 1 {
        // The sibling of an even index is the next node, and that of an odd index the previous one.
        siblings.extend(level.get(at ^ 1).copied());
        at /= 2;
        level = above(&level);
    }
    Some(MerkleProof { index: u64::try_from(index).ok()?, count, siblings })
}

/// Whether `proof` shows that `bytes` is the leaf at `proof.index` in the tree of `proof.count`
/// leaves with this `root`.
#[must_use]
pub fn verify_proof(root: &Digest, bytes: &[u8], proof: &MerkleProof) -> bool {
    let mut at = proof.index;
    let mut width = proof.count;
    if at >= width {
        return false;
    }

    let mut siblings = proof.siblings.iter();
    let mut top = leaf(bytes);
    while width > 1 {
        let alone = at.is_multiple_of(2) && at.saturating_add(1) == width;
        if !alone {
            let Some(sibling) = siblings.next() else { return false };
            top = if at.is_multiple_of(2) { node(&top, sibling) } else { node(sibling, &top) };
        }
        at /= 2;
        width = width.div_ceil(2);
    }

    // The root covers the count, so a proof cannot claim a tree of another shape.
    siblings.next().is_none() && hash(2, &[&proof.count.to_be_bytes(), top.as_bytes()]) == *root
}

/// Digest of one leaf.
#[must_use]
pub fn leaf(bytes: &[u8]) -> Digest {
    hash(0, &[bytes])
}

/// Computes the Merkle root of the leaves in the given order.
pub fn root<T: AsRef<[u8]>>(leaves: impl IntoIterator<Item = T>) -> Digest {
    root_above(leaves.into_iter().map(|bytes| leaf(bytes.as_ref())).collect())
}

/// [`root`] over the bytes that `write` appends for each leaf, without an allocation per leaf.
pub fn root_with<T>(
    leaves: impl IntoIterator<Item = T>,
    mut write: impl FnMut(T, &mut Vec<u8>),
) -> Digest {
    let mut preimage = Vec::new();
    let digests = leaves.into_iter().map(|leaf| {
        preimage.clear();
        preimage.reserve(256);
        preimage.push(0);
        write(leaf, &mut preimage);
        // blake3 hashes the chunks of a long leaf in parallel if it gets the leaf in one piece.
        Digest::new(blake3::hash(&preimage).into())
    });
    root_above(digests.collect())
}

fn root_above(mut level: Vec<Digest>) -> Digest {
    let count = level.len();
    while level.len() > 1 {
        level = above(&level);
    }
    close(count, level.first().copied().unwrap_or(Digest::ZERO))
}

/// Computes the next level of the tree by hashing the nodes of `level` in pairs.
fn above(level: &[Digest]) -> Vec<Digest> {
    level
        .chunks(2)
        .map(|pair| match pair {
            [left, right] => node(left, right),
            [single] => *single,
            _ => Digest::ZERO,
        })
        .collect()
}

pub(crate) fn close(count: usize, top: Digest) -> Digest {
    let count = u64::try_from(count).unwrap_or(u64::MAX);
    hash(2, &[&count.to_be_bytes(), top.as_bytes()])
}

pub(crate) fn node(left: &Digest, right: &Digest) -> Digest {
    let mut preimage = [1; 65];
    preimage[1..33].copy_from_slice(left.as_bytes());
    preimage[33..].copy_from_slice(right.as_bytes());
    Digest::new(blake3::hash(&preimage).into())
}

fn hash(tag: u8, parts: &[&[u8]]) -> Digest {
    let mut preimage = Preimage::new();
    preimage.push(&[tag]);
    for part in parts {
        preimage.push(part);
    }
    Digest::new(preimage.hash())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roots_differ_by_content_order_and_count() {
        let roots = [
            root::<&[u8]>([]),
            root([b"a"]),
            root([b"a", b"b"]),
            root([b"b", b"a"]),
            root([b"a", b"b", b"b"]),
            root([b"a", b"b", b"b", b"b"]),
        ];
        for (at, root) in roots.iter().enumerate() {
            assert!(roots[at + 1..].iter().all(|other| other != root), "{at}");
        }
    }

    #[test]
    fn a_tree_of_three_is_built_as_specified() {
        let a = leaf(b"a");
        let b = leaf(b"b");
        let c = leaf(b"c");
        assert_eq!(root([b"a", b"b", b"c"]), close(3, node(&node(&a, &b), &c)));
    }

    fn leaves(count: usize) -> Vec<Vec<u8>> {
        (0..count).map(|n| n.to_be_bytes().to_vec()).collect()
    }

    #[test]
    fn written_leaves_give_the_root_of_their_bytes() {
        let leaves = [5_000, 0, 1, 1_023, 1_024].map(|length| vec![7; length]);
        for count in 0..=leaves.len() {
            let written = root_with(&leaves[..count], |leaf, bytes| bytes.extend(leaf));
            assert_eq!(written, root(&leaves[..count]));
        }
    }

    #[test]
    fn every_leaf_of_every_small_tree_is_proven_and_nothing_else_is() {
        for count in 1..40 {
            let leaves = leaves(count);
            let root = root(&leaves);
            for index in 0..count {
                let proof = prove(&leaves, index).unwrap();
                assert!(verify_proof(&root, &leaves[index], &proof), "{index} of {count}");
                let bytes = proof.to_bytes();
                assert_eq!(MerkleProof::from_bytes(&bytes, 4_096), Ok(proof.clone()));
                assert!(!verify_proof(&root, b"another leaf", &proof));
                for other in (0..count).filter(|other| *other != index) {
                    assert!(!verify_proof(&root, &leaves[other], &proof));
                }
            }
            assert_eq!(prove(&leaves, count), None);
        }
    }

    #[test]
    fn a_proof_binds_index_count_and_every_node() {
        let leaves = leaves(11);
        let root = root(&leaves);
        let good = prove(&leaves, 6).unwrap();
        let refused = |change: &dyn Fn(&mut MerkleProof)| {
            let mut proof = good.clone();
            change(&mut proof);
            assert!(!verify_proof(&root, &leaves[6], &proof), "{proof:?}");
        };
        for index in (0..16).filter(|index| *index != 6) {
            refused(&|proof| proof.index = index);
        }
        for count in (0..40).filter(|count| *count != 11) {
            refused(&|proof| proof.count = count);
        }
        for at in 0..good.siblings.len() {
            refused(&|proof| proof.siblings[at] = Digest::ZERO);
            refused(&|proof| {
                proof.siblings.remove(at);
            });
            refused(&|proof| proof.siblings.insert(at, Digest::ZERO));
        }
        refused(&|proof| proof.siblings.push(Digest::ZERO));
        // An inner node must not be accepted as a leaf.
        let pair = [leaf(&leaves[6]).as_bytes().as_slice(), leaf(&leaves[7]).as_bytes()].concat();
        assert!(!verify_proof(&root, &pair, &prove(&leaves[..6], 3).unwrap()));
    }
}

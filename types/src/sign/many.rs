//! Strict verification of many signatures by one key.
//!
//! This is not batch verification: each signature is checked by its own cofactorless equation, so
//! the result equals that of [`verify`] for every input. Tables of multiples of the key and the base
//! point replace the 253 doublings of a single check, and 16 signatures share one field inversion.
//! All inputs are public, so nothing here needs constant time.
#![allow(clippy::arithmetic_side_effects, reason = "curve points, and indices below 4,096")]

use std::sync::LazyLock;

use curve25519_dalek::constants::ED25519_BASEPOINT_POINT;
use curve25519_dalek::edwards::CompressedEdwardsY;
use curve25519_dalek::traits::Identity as _;
use curve25519_dalek::{EdwardsPoint, Scalar};
use sha2::{Digest as _, Sha512};

use super::{message, verify};
use crate::ids::Signature;

/// Minimum number of signatures for which building the key's table is faster than single checks.
const SIGNATURES_MIN: usize = 16;
/// Number of points that are compressed with one field inversion.
const CHUNK: usize = 16;

/// Precomputed multiples of the base point: 640 KiB, built on first use.
static BASE: LazyLock<Multiples<8>> = LazyLock::new(|| Multiples::of(ED25519_BASEPOINT_POINT));

/// Whether [`verify`] accepts every pair of preimage hash and signature in `signed` for `signer`.
/// For a hundred signatures, this takes about half as long as verifying them one by one.
#[must_use]
pub fn verify_all(signer: &[u8; 32], signed: &[([u8; 32], Signature)]) -> bool {
    if signed.len() < SIGNATURES_MIN {
        return signed.iter().all(|(hash, signature)| verify(signer, hash, signature));
    }

    let key = CompressedEdwardsY(*signer).decompress().filter(|key| !key.is_small_order());
    let Some(key) = key else { return false };
    let negated = Multiples::<6>::of(-key);

    signed.chunks(CHUNK).all(|chunk| {
        let mut points = [EdwardsPoint::identity(); CHUNK];
        for (point, (hash, signature)) in points.iter_mut().zip(chunk) {
            let Some(found) = expected_r(&negated, signer, hash, signature) else { return false };
            *point = found;
        }
        let mut pairs = chunk.iter().zip(EdwardsPoint::compress_batch(&points));
        pairs.all(|((_, signature), r)| signature.as_bytes().starts_with(r.as_bytes()))
    })
}

/// Returns `[s]B - [k]A`, where `negated` holds the multiples of -A. The signature's R must be the
/// canonical encoding of this point, which must not be of small order.
fn expected_r(
    negated: &Multiples<6>,
    signer: &[u8; 32],
    hash: &[u8; 32],
    signature: &Signature,
) -> Option<EdwardsPoint> {
    let ([r, s], _) = signature.as_bytes().as_chunks::<32>() else { return None };
    let s = Option::from(Scalar::from_canonical_bytes(*s))?;
    let k = Sha512::new().chain_update(r).chain_update(signer).chain_update(message(hash));
    let k = Scalar::from_bytes_mod_order_wide(&k.finalize().into());
    let point = negated.add_to(BASE.add_to(EdwardsPoint::identity(), &s)?, &k)?;
    (!point.is_small_order()).then_some(point)
}

/// Multiples of a point P for scalars in signed digits of `BITS` bits, at most 8. Row `i` contains
/// `[d * 2^(BITS * i)]P` for `d` from 1 to `2^(BITS - 1)`.
struct Multiples<const BITS: usize>(Vec<EdwardsPoint>);

impl<const BITS: usize> Multiples<BITS> {
    const RADIX: usize = 1 << BITS;
    const COLUMNS: usize = Self::RADIX / 2;
    /// A reduced scalar has 253 bits. Two more absorb the last carry.
    const ROWS: usize = 255_usize.div_ceil(BITS);

    fn of(mut unit: EdwardsPoint) -> Self {
        let mut points = Vec::with_capacity(Self::ROWS * Self::COLUMNS);
        for _ in 0..Self::ROWS {
            let mut multiple = EdwardsPoint::identity();
            for _ in 0..Self::COLUMNS {
                multiple += unit;
                points.push(multiple);
            }
            unit = multiple + multiple;
        }
        Self(points)
    }

    /// Returns `sum + [scalar]P`. The signed digits add up to the scalar as an integer, not only
    /// modulo the group order, which matters if P has a component of small order. Never returns
    /// `None`, because every digit has a column.
    fn add_to(&self, mut sum: EdwardsPoint, scalar: &Scalar) -> Option<EdwardsPoint> {
        let byte = |at: usize| usize::from(scalar.as_bytes().get(at).copied().unwrap_or(0));
        let mut carry = 0;
        for (index, row) in self.0.chunks(Self::COLUMNS).enumerate() {
            let at = index * BITS / 8;
            let shift = index * BITS % 8;
            let digit = ((byte(at) | byte(at + 1) << 8) >> shift) % Self::RADIX + carry;
            carry = usize::from(digit > Self::COLUMNS);
            if digit.is_multiple_of(Self::RADIX) {
                continue;
            }
            if carry == 0 {
                sum += row.get(digit - 1)?;
            } else {
                sum -= row.get(Self::RADIX - digit - 1)?;
            }
        }
        Some(sum)
    }
}

#[cfg(test)]
mod tests {
    use curve25519_dalek::constants::EIGHT_TORSION;
    use ed25519_dalek::SigningKey;

    use super::*;
    use crate::sign::{hotkey_of, sign};

    type Signed = ([u8; 32], Signature);

    fn scalar(seed: u8) -> Scalar {
        Scalar::from_bytes_mod_order(*blake3::hash(&[seed]).as_bytes())
    }

    fn joined(r: [u8; 32], s: [u8; 32]) -> Signature {
        Signature::from_slice(&[r, s].concat()).unwrap()
    }

    /// Signs with any encodings of the key and of R; `secret` and `nonce` are their prime-order parts.
    fn crafted(key: &[u8; 32], secret: Scalar, r: [u8; 32], nonce: Scalar, seed: u8) -> Signed {
        let hash = [seed; 32];
        let k = Sha512::new().chain_update(r).chain_update(key).chain_update(message(&hash));
        let k = Scalar::from_bytes_mod_order_wide(&k.finalize().into());
        (hash, joined(r, (nonce + k * secret).to_bytes()))
    }

    /// Asserts that `verify` and `verify_all` agree on a signature, and returns their result.
    fn verdict(signer: &[u8; 32], signed: Signed) -> bool {
        let is_valid = verify(signer, &signed.0, &signed.1);
        assert_eq!(
            verify_all(signer, &[signed; SIGNATURES_MIN]),
            is_valid,
            "{signer:?} {signed:?}"
        );
        is_valid
    }

    #[test]
    fn tables_multiply_like_the_library() {
        let point = EdwardsPoint::mul_base(&scalar(0)) + EIGHT_TORSION[1];
        let narrow = Multiples::<6>::of(point);
        let wide = Multiples::<8>::of(point);
        let repeated = (0..=255).map(|byte| {
            let mut bytes = [byte; 32];
            bytes[31] &= 0x0f;
            Scalar::from_bytes_mod_order(bytes)
        });
        for scalar in repeated.chain((0..=255).map(scalar)).chain([Scalar::ONE, -Scalar::ONE]) {
            assert_eq!(narrow.add_to(point, &scalar), Some(point + point * scalar));
            assert_eq!(wide.add_to(point, &scalar), Some(point + point * scalar));
        }
    }

    #[test]
    fn one_invalid_signature_fails_the_set_at_any_position() {
        let key = SigningKey::from_bytes(&[7; 32]);
        let signer = *hotkey_of(&key).as_bytes();
        for count in [3, CHUNK, 2 * CHUNK + 1] {
            let signed = (0..=255).map(|byte| ([byte; 32], sign(&key, &[byte; 32])));
            let signed: Vec<Signed> = signed.take(count).collect();
            assert!(verify_all(&signer, &signed));
            for at in 0..count {
                let mut changed = signed.clone();
                changed[at].1 = signed[(at + 1) % count].1;
                assert!(!verify_all(&signer, &changed), "{at} of {count}");
            }
        }
    }

    #[test]
    fn damaged_keys_and_signatures_are_refused() {
        let key = SigningKey::from_bytes(&[7; 32]);
        let signer = *hotkey_of(&key).as_bytes();
        let hash = [3; 32];
        let signature = sign(&key, &hash);
        for at in 0..64 {
            let mut other = signer;
            let mut bytes = *signature.as_bytes();
            other[at / 2] ^= 0x80 >> (at % 2);
            bytes[at] ^= 0x80;
            assert!(!verdict(&other, (hash, signature)));
            assert!(!verdict(&signer, (hash, Signature::new(bytes))));
        }
        // s plus the group order satisfies the equation, but is not canonical.
        let mut bytes = *signature.as_bytes();
        let mut carry = 1;
        for (byte, order) in bytes[32..].iter_mut().zip((-Scalar::ONE).to_bytes()) {
            [*byte, carry] = (u16::from(*byte) + u16::from(order) + u16::from(carry)).to_le_bytes();
        }
        assert!(!verdict(&signer, (hash, Signature::new(bytes))));
    }

    /// Cofactored and batch verification accept signatures here that strict verification refuses.
    #[test]
    fn points_with_small_order_components_get_the_strict_verdict() {
        let secret = scalar(1);
        let nonce = scalar(2);
        let zero = Scalar::ZERO;
        for (secret, nonce) in [(secret, nonce), (zero, nonce), (secret, zero), (zero, zero)] {
            let encode = |scalar, torsion: EdwardsPoint| {
                (EdwardsPoint::mul_base(&scalar) + torsion).compress().to_bytes()
            };
            let mut accepted = 0;
            for of_key in EIGHT_TORSION {
                for (of_r, seed) in EIGHT_TORSION.into_iter().cycle().zip(0..16) {
                    let key = encode(secret, of_key);
                    let r = encode(nonce, of_r);
                    accepted += usize::from(verdict(&key, crafted(&key, secret, r, nonce, seed)));
                }
            }
            // About one in eight satisfies the equation; a key or an R of small order is refused.
            let expected = if secret == zero || nonce == zero { 0..1 } else { 3..64 };
            assert!(expected.contains(&accepted), "{accepted}");
        }
    }
}

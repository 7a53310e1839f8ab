//! Verification keys (specification: encodings, "Verification key").

use crate::domain::{LANES, MAX_DEPTH, MIN_DEPTH, MIN_LANES};
use crate::encoding::{G2_BYTES, g2_from_bytes, g2_to_bytes};
use crate::error::{Error, Result, rejected};
use ark_bn254::G2Affine;
use ark_ec::AffineRepr;
use sha2::{Digest, Sha256};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use zkp_kernels::Prepared;

const KEY_MAGIC: &[u8; 14] = b"zkp-grid-vk/3\0";
/// Bytes before the points.
const HEADER: usize = 14 + 4 + 4;
/// Maximum size of the ceremony record in bytes.
const MAX_CEREMONY: usize = 1 << 16;
/// Verification keys kept between calls.
const CACHED_KEYS: usize = 8;

/// The grid shapes of a setup: some depths, each with every lane count that a program can use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shapes {
    /// `B`
    pub lanes: usize,
    /// The depths as a bit set. They are distinct powers of two, so this is also their sum.
    depths: usize,
}

impl Shapes {
    /// `None` unless all are powers of two within the limits of the version.
    pub fn new(lanes: usize, depths: &[usize]) -> Option<Self> {
        let different = (1..depths.len()).all(|i| !depths[..i].contains(&depths[i]));
        let powers = depths.iter().all(|depth| depth.is_power_of_two());
        (different && powers)
            .then(|| Self::of(lanes, depths.iter().sum()))
            .flatten()
    }

    pub(crate) fn of(lanes: usize, depths: usize) -> Option<Self> {
        let known = depths > 0 && depths < 2 * MAX_DEPTH && depths.is_multiple_of(MIN_DEPTH);
        let fits = lanes.is_power_of_two() && (MIN_LANES..=LANES).contains(&lanes);
        (known && fits).then_some(Shapes { lanes, depths })
    }

    /// The lanes and the depths, ascending.
    pub fn grids(self) -> (usize, Vec<usize>) {
        (self.lanes, self.depths().collect())
    }

    /// The greatest depth.
    pub fn deepest(self) -> usize {
        1 << self.depths.ilog2()
    }

    /// The sum of the depths, which is how they are encoded.
    pub(crate) fn sum_of_depths(self) -> usize {
        self.depths
    }

    /// The depths, ascending.
    pub fn depths(self) -> impl Iterator<Item = usize> {
        let powers = (0..usize::BITS).map(|k| 1 << k);
        powers.filter(move |depth| self.depths & depth != 0)
    }

    /// Every depth with every number of lanes that a program can use.
    pub fn all(self) -> impl Iterator<Item = (usize, usize)> {
        let used =
            move || (MIN_LANES.trailing_zeros()..=self.lanes.trailing_zeros()).map(|k| 1 << k);
        self.depths()
            .flat_map(move |depth| used().map(move |lanes| (depth, lanes)))
    }
}

/// A verification key.
pub struct VerificationKey {
    bytes: Vec<u8>,
    srs_id: [u8; 32],
    /// Its grids.
    pub shapes: Shapes,
    pub(crate) one: Prepared,
    pub(crate) tau: Prepared,
    pub(crate) tau_b: Prepared,
    /// `V_{A,B'}` for each of the shapes, checked when first needed; `None` if its
    /// bytes are not a point.
    folds: Vec<OnceLock<Option<Prepared>>>,
}

impl VerificationKey {
    /// The encoding of `[tau]2, [tau^B]2` and `V_{A,B'}` for all of the shapes.
    pub(crate) fn encode(shapes: Shapes, points: &[G2Affine]) -> Vec<u8> {
        let mut out = KEY_MAGIC.to_vec();
        for number in [shapes.lanes, shapes.depths] {
            out.extend_from_slice(&(number as u32).to_be_bytes());
        }
        points
            .iter()
            .for_each(|p| out.extend_from_slice(&g2_to_bytes(p)));
        out
    }

    /// Parses an encoding. The points that every proof needs are checked now, the others on first use.
    ///
    /// # Errors
    /// [`Error::Argument`] with the first rule that is broken.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        let malformed = |what: &str| Error::Argument(format!("the verification key {what}"));
        let (head, points) = bytes
            .split_at_checked(HEADER)
            .ok_or_else(|| malformed("is too short"))?;
        if head[..14] != KEY_MAGIC[..] {
            return Err(malformed("is of an unknown kind or version"));
        }
        let number = |from: usize| -> usize {
            let bytes = head[from..from + 4].iter();
            bytes.fold(0, |n, b| n << 8 | usize::from(*b))
        };
        let shapes = Shapes::of(number(14), number(18))
            .ok_or_else(|| malformed("names grids that no set-up has"))?;
        let count = 2 + shapes.all().count();
        let ceremony = points.len().checked_sub(count * G2_BYTES);
        if ceremony.is_none_or(|length| length > MAX_CEREMONY) {
            return Err(malformed("has a wrong length"));
        }
        let point = |i: usize| {
            point_at(bytes, i).ok_or_else(|| malformed("holds bytes that are not a point of G2"))
        };
        let (tau, tau_b) = (point(0)?, point(1)?);
        if tau == tau_b {
            return Err(malformed("is degenerate"));
        }
        Ok(VerificationKey {
            bytes: bytes.to_vec(),
            srs_id: Sha256::digest(bytes).into(),
            shapes,
            one: G2Affine::generator().into(),
            tau: tau.into(),
            tau_b: tau_b.into(),
            folds: std::iter::repeat_with(OnceLock::new)
                .take(count - 2)
                .collect(),
        })
    }

    /// As [`VerificationKey::parse`], but remembers the last keys.
    ///
    /// # Errors
    /// As [`VerificationKey::parse`].
    pub fn cached(bytes: &[u8]) -> Result<Arc<Self>> {
        static KEYS: Mutex<Vec<Arc<VerificationKey>>> = Mutex::new(Vec::new());
        let keys = || KEYS.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(key) = keys().iter().find(|k| k.bytes == bytes) {
            return Ok(key.clone());
        }
        let key = Arc::new(Self::parse(bytes)?);
        let mut keys = keys();
        if keys.len() >= CACHED_KEYS {
            keys.remove(0);
        }
        keys.push(key.clone());
        Ok(key)
    }

    /// The canonical encoding.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Splits the encoding into the part that ends with the points, and the ceremony record, which is empty for a
    /// development setup.
    pub(crate) fn parts(&self) -> (&[u8], &[u8]) {
        self.bytes
            .split_at(HEADER + (2 + self.folds.len()) * G2_BYTES)
    }

    /// SHA-256 of the encoding.
    pub fn srs_id(&self) -> &[u8; 32] {
        &self.srs_id
    }

    /// The id in hex, which names the folder of an installed setup.
    pub(crate) fn hex_id(&self) -> String {
        self.srs_id.map(|byte| format!("{byte:02x}")).concat()
    }

    /// `V_{A,B'}`, of a depth and a number of lanes.
    ///
    /// # Errors
    /// [`Error::Rejected`] if the setup has no such grid, or something else in its place.
    pub(crate) fn fold(&self, shape: (usize, usize)) -> Result<&Prepared> {
        let Some(i) = self.shapes.all().position(|known| known == shape) else {
            return rejected("the set-up has no grid of the program's depth and lanes");
        };
        let prepared = self.folds[i].get_or_init(|| point_at(&self.bytes, i + 2).map(Into::into));
        let invalid =
            || Error::Rejected("the verification key holds bytes that are not a point".into());
        prepared.as_ref().ok_or_else(invalid)
    }
}

/// Point `i` of a key.
fn point_at(key: &[u8], i: usize) -> Option<G2Affine> {
    let start = HEADER + i * G2_BYTES;
    g2_from_bytes(key.get(start..start + G2_BYTES)?.try_into().ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use ark_ec::CurveGroup;
    use zkp_kernels::Fr;

    #[test]
    fn keys_are_checked() {
        let g = G2Affine::generator();
        let shapes = Shapes::new(8, &[4, 16]).unwrap();
        assert!(shapes.all().eq([(4, 4), (4, 8), (16, 4), (16, 8)]));
        let points: Vec<G2Affine> = (2..=7u64)
            .map(|k| (g * Fr::from(k)).into_affine())
            .collect();
        let bytes = VerificationKey::encode(shapes, &points);
        let key = VerificationKey::parse(&bytes).unwrap();
        assert_eq!((key.bytes(), key.shapes), (&bytes[..], shapes));
        assert!(key.fold((16, 8)).is_ok());
        for shape in [(8, 8), (16, 16), (4, 2), (32, 4)] {
            assert!(matches!(key.fold(shape), Err(Error::Rejected(_))));
        }
        assert!(VerificationKey::parse(&bytes[..bytes.len() - 1]).is_err());
        let longer = [&bytes[..], &[1; MAX_CEREMONY], &[2]].concat();
        assert!(VerificationKey::parse(&longer).is_err());
        let named = VerificationKey::parse(&longer[..longer.len() - 1]).unwrap();
        assert_eq!(named.parts(), (&bytes[..], &[1; MAX_CEREMONY][..]));
        assert_ne!(named.srs_id(), key.srs_id());
        assert!(VerificationKey::parse(&[]).is_err());
        for i in (0..bytes.len()).step_by(3) {
            let mut wrong = bytes.clone();
            wrong[i] ^= 1;
            let used =
                |key: VerificationKey| shapes.all().try_for_each(|shape| key.fold(shape).map(drop));
            let refused = VerificationKey::parse(&wrong).and_then(used).is_err();
            assert!(refused, "byte {i}");
        }
        let equal = [&[points[0]], &points[..5]].concat();
        assert!(VerificationKey::parse(&VerificationKey::encode(shapes, &equal)).is_err());
        assert!(Arc::ptr_eq(
            &VerificationKey::cached(&bytes).unwrap(),
            &VerificationKey::cached(&bytes).unwrap()
        ));
    }

    #[test]
    fn shapes_are_powers_of_two() {
        for (lanes, depths) in [
            (12, &[4][..]),
            (2, &[4]),
            (2 * LANES, &[4]),
            (8, &[]),
            (8, &[12]),
            (8, &[2]),
            (8, &[4, 4]),
            (8, &[2 * MAX_DEPTH]),
        ] {
            assert!(Shapes::new(lanes, depths).is_none(), "{lanes} {depths:?}");
        }
    }
}

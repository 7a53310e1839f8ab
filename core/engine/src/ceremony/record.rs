//! The list of contributions to a ceremony, each with a proof of knowledge.
//!
//! A contribution multiplies `[tau]1` by a factor. A Schnorr proof, with the previous point as its base, shows that
//! the contributor knew the factor. See Nikolaenko, Ragsdale, Bonneau, Boneh, "Powers-of-Tau to the People" (IACR
//! ePrint 2022/1592), section 3.

use crate::encoding::{g1_from_bytes, g1_to_bytes, scalar_from_bytes, scalar_to_bytes};
use crate::error::{Result, argument, rejected};
use crate::transcript::Transcript;
use ark_ec::{AffineRepr, CurveGroup};
use zeroize::Zeroizing;
use zkp_kernels::{Fr, G1Affine};

const MAGIC: &[u8; 16] = b"zkp-grid-tau/1\0\0";
/// Maximum length of a name in bytes.
const MAX_NAME: usize = 100;
/// Maximum number of contributions in a verification key.
const MAX_CONTRIBUTIONS: usize = 250;

/// One participant's contribution.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contribution {
    /// Self-declared, and not authenticated.
    pub name: String,
    /// `[tau]1` afterwards.
    pub point: G1Affine,
    nonce: G1Affine,
    response: Fr,
}

/// All contributions to a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// `[tau]1` before the first contribution: the generator, or the result of an external ceremony.
    pub start: G1Affine,
    pub contributions: Vec<Contribution>,
}

impl Record {
    pub fn new(start: G1Affine) -> Self {
        Record {
            start,
            contributions: Vec::new(),
        }
    }

    /// `[tau]1` as it is now.
    pub fn point(&self) -> G1Affine {
        self.contributions.last().map_or(self.start, |c| c.point)
    }

    /// Records that the secret was multiplied by `factor`, and returns the contribution's id. `nonce` must be random.
    ///
    /// # Errors
    /// [`Error::Argument`](crate::Error::Argument) for a name that is empty, too long or has control characters, or
    /// where there is no room.
    pub fn add(&mut self, name: &str, factor: &Fr, nonce: &Zeroizing<Fr>) -> Result<[u8; 32]> {
        check_name(name)?;
        if self.contributions.len() == MAX_CONTRIBUTIONS {
            return argument(
                "the ceremony has as many contributions as a verification key can name",
            );
        }
        let before = self.point();
        let times = |k: &Fr| (before * k).into_affine();
        let mut contribution = Contribution {
            name: name.into(),
            point: times(factor),
            nonce: times(nonce),
            response: Fr::default(),
        };
        let id = self.ids().last().copied().unwrap_or(self.first());
        let (challenge, _) = contribution.absorbed(&id);
        contribution.response = **nonce + challenge * factor;
        let (_, id) = contribution.absorbed(&id);
        self.contributions.push(contribution);
        Ok(id)
    }

    /// The id that the first contribution is chained to.
    fn first(&self) -> [u8; 32] {
        let mut state = Transcript::default();
        state.absorb("purpose", MAGIC);
        state.absorb_point("start", &self.start);
        state.digest()
    }

    /// The name and the id of each contribution.
    pub fn named(&self) -> Vec<(String, [u8; 32])> {
        let names = self.contributions.iter().map(|c| c.name.clone());
        names.zip(self.ids()).collect()
    }

    /// The id of each contribution: a hash of it and of all before it.
    fn ids(&self) -> Vec<[u8; 32]> {
        let mut id = self.first();
        let next = |c: &Contribution| {
            id = c.absorbed(&id).1;
            id
        };
        self.contributions.iter().map(next).collect()
    }

    /// Checks that each contributor knew what they multiplied the secret by.
    ///
    /// # Errors
    /// [`Error::Rejected`](crate::Error::Rejected) with the first that did not.
    pub fn check(&self) -> Result<()> {
        let mut before = (self.start, self.first());
        for (i, c) in self.contributions.iter().enumerate() {
            let (challenge, id) = c.absorbed(&before.1);
            let shown = before.0 * c.response == c.point * challenge + c.nonce;
            if !shown || c.point.is_zero() {
                return rejected(format!(
                    "contribution {} of the ceremony does not hold",
                    i + 1
                ));
            }
            before = (c.point, id);
        }
        Ok(())
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = [&MAGIC[..], &g1_to_bytes(&self.start)].concat();
        out.extend_from_slice(&(self.contributions.len() as u32).to_be_bytes());
        for c in &self.contributions {
            out.push(c.name.len() as u8);
            out.extend_from_slice(c.name.as_bytes());
            for part in [
                g1_to_bytes(&c.point),
                g1_to_bytes(&c.nonce),
                scalar_to_bytes(&c.response),
            ] {
                out.extend_from_slice(&part);
            }
        }
        out
    }

    /// Parses a record, and returns it with the remaining bytes.
    ///
    /// # Errors
    /// [`Error::Rejected`](crate::Error::Rejected) where the bytes are not those of a record.
    pub fn parse(bytes: &[u8]) -> Result<(Self, &[u8])> {
        let malformed = || rejected("what is said of the set-up's ceremony is malformed");
        match Self::read(bytes) {
            Some((record, rest)) => Ok((record, rest)),
            None => malformed(),
        }
    }

    fn read(bytes: &[u8]) -> Option<(Self, &[u8])> {
        let (start, rest) = bytes.strip_prefix(MAGIC)?.split_first_chunk::<32>()?;
        let (count, mut rest) = rest.split_first_chunk::<4>()?;
        let count = u32::from_be_bytes(*count) as usize;
        if count > MAX_CONTRIBUTIONS {
            return None;
        }
        let mut record = Record::new(g1_from_bytes(start)?);
        for _ in 0..count {
            let (length, after) = rest.split_first()?;
            let (name, after) = after.split_at_checked(usize::from(*length))?;
            let name = std::str::from_utf8(name).ok()?;
            check_name(name).ok()?;
            let (point, after) = after.split_first_chunk::<32>()?;
            let (nonce, after) = after.split_first_chunk::<32>()?;
            let (response, after) = after.split_first_chunk::<32>()?;
            record.contributions.push(Contribution {
                name: name.into(),
                point: g1_from_bytes(point)?,
                nonce: g1_from_bytes(nonce)?,
                response: scalar_from_bytes(response)?,
            });
            rest = after;
        }
        Some((record, rest))
    }
}

impl Contribution {
    /// The Schnorr challenge and the id of this contribution, given the previous id.
    fn absorbed(&self, before: &[u8; 32]) -> (Fr, [u8; 32]) {
        let mut state = Transcript::default();
        state.absorb("purpose", b"zkp-grid/1/contribution");
        state.absorb("before", before);
        state.absorb("name", self.name.as_bytes());
        state.absorb_point("point", &self.point);
        state.absorb_point("nonce", &self.nonce);
        let challenge = state.challenge("challenge");
        state.absorb_scalar("response", &self.response);
        (challenge, state.digest())
    }
}

fn check_name(name: &str) -> Result<()> {
    if name.trim().is_empty() || name.len() > MAX_NAME || name.chars().any(char::is_control) {
        return argument(format!(
            "a contributor's name has 1 to {MAX_NAME} bytes in one line"
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(names: &[&str]) -> Record {
        let mut record = Record::new(G1Affine::generator());
        for (i, name) in names.iter().enumerate() {
            let nonce = Zeroizing::new(Fr::from(1000 + i as u64));
            record.add(name, &Fr::from(7 + i as u64), &nonce).unwrap();
        }
        record
    }

    #[test]
    fn records_come_back_and_damage_is_refused() {
        let record = record(&["Ada", "Bo Ö."]);
        record.check().unwrap();
        assert_eq!(
            record.point(),
            (G1Affine::generator() * Fr::from(56)).into_affine()
        );
        let bytes = record.to_bytes();
        let rest = [&bytes[..], b"rest"].concat();
        assert_eq!(Record::parse(&rest).unwrap(), (record, &b"rest"[..]));
        for i in 0..bytes.len() {
            let mut wrong = bytes.clone();
            wrong[i] ^= 1;
            // The start is what the first contribution builds on, and so held by its proof.
            let read = Record::parse(&wrong).and_then(|(record, _)| record.check());
            assert!(read.is_err(), "byte {i}");
            assert!(Record::parse(&bytes[..i]).is_err());
        }
    }

    #[test]
    fn a_factor_that_nobody_knows_is_refused() {
        let honest = record(&["Ada", "Bo"]);
        // The last one puts a point of their own in place of a multiple.
        let mut forged = honest.clone();
        forged.contributions[1].point = (G1Affine::generator() * Fr::from(5)).into_affine();
        assert!(forged.check().is_err());
        // A contribution is not taken over to another place, nor under another name.
        let mut moved = record(&["Eve", "Eve"]);
        moved.contributions[1] = honest.contributions[1].clone();
        assert!(moved.check().is_err());
        let mut renamed = honest.clone();
        renamed.contributions[0].name = "Eve".into();
        assert!(renamed.check().is_err());
        let mut none = honest.clone();
        none.contributions[1].point = G1Affine::identity();
        none.contributions[1].nonce = G1Affine::identity();
        none.contributions[1].response = Fr::from(0);
        assert!(none.check().is_err());
    }

    #[test]
    fn names_are_one_line() {
        let mut record = record(&[]);
        let one = Zeroizing::new(Fr::from(1));
        for name in ["", "  ", "a\nb", &"x".repeat(101)] {
            assert!(record.add(name, &Fr::from(2), &one).is_err());
        }
    }
}

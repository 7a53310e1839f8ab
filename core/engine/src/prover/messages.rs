//! What the coordinator and the shards send each other. Replies are not blinded, so they are as secret as the cells.

use super::pass::Class;
use super::sums::MaskInterior;
use crate::encoding::{g1_from_bytes, g1_to_bytes, scalar_from_bytes, scalar_to_bytes};
use crate::error::{Error, Result};
use ark_ec::CurveGroup;
use ark_ff::AdditiveGroup;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use zeroize::Zeroizing;
use zkp_kernels::{Fr, G1Projective};

pub type Secret = Zeroizing<Vec<Fr>>;

/// The rounds of a proof in their order, then those that find out why a statement is false.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Round {
    /// Step 1: commit to the aux columns.
    Aux,
    /// Step 2, given the program's challenges: commit to the helpers, and blind the operands.
    Helpers,
    /// Step 3, given the weight of each sum.
    Sums,
    /// Step 4, given `sigma` and `theta`.
    Cosets,
    /// Step 5, given `beta`.
    Fold,
    /// Step 7, given the weight of each column.
    FoldQuotient,
    /// As `Sums`, with other weights.
    OtherSums,
    /// Look for a violated constraint.
    Check,
}

/// A round and its challenges, the same for all shards.
pub struct Request {
    pub(super) round: Round,
    pub(super) scalars: Vec<Fr>,
}

impl Request {
    pub fn to_bytes(&self) -> Vec<u8> {
        encode(&self.round, self.scalars.iter().map(scalar_to_bytes))
    }

    /// # Errors
    /// [`Error::Argument`] for bytes that [`Request::to_bytes`] did not write.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        let (round, elements) = decode(bytes)?;
        let scalars = scalars(elements)?;
        Ok(Request { round, scalars })
    }
}

/// The name of a vector in a reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Key {
    /// The sums of step 3 on lanes inside a mask, or on the others.
    Sums(Option<MaskInterior>),
    /// A class of terms in a pass of step 4.
    Pass(usize, Class),
    /// Values of a column in consecutive lanes, from the given lane on.
    Lanes(usize, usize),
}

/// A shard's share of commitments and vectors, or the sum of several shares.
#[derive(Default)]
pub struct Reply {
    points: Vec<G1Projective>,
    vectors: BTreeMap<Key, Secret>,
}

impl Reply {
    pub(super) fn of(points: Vec<G1Projective>) -> Self {
        let vectors = BTreeMap::new();
        Reply { points, vectors }
    }

    pub(super) fn put(&mut self, key: Key, values: Vec<Fr>) {
        self.vectors.insert(key, Zeroizing::new(values));
    }

    /// Stores `width` values of a column for each of the first of these lanes.
    pub(super) fn put_by_lane(
        &mut self,
        column: usize,
        width: usize,
        lanes: &[usize],
        values: &[Fr],
    ) {
        let mut rest = values;
        for run in lanes[..values.len() / width].chunk_by(|a, b| a + 1 == *b) {
            let (own, after) = rest.split_at(run.len() * width);
            self.put(Key::Lanes(column, run[0]), own.to_vec());
            rest = after;
        }
    }

    pub(super) fn points(&self, count: usize) -> Result<&[G1Projective]> {
        let complete = self.points.len() == count;
        complete.then_some(&self.points[..]).ok_or_else(malformed)
    }

    /// A vector; empty if no lane contributes to it.
    pub(super) fn get(&self, key: Key) -> &[Fr] {
        self.vectors.get(&key).map_or(&[], |values| values)
    }

    /// What [`Reply::put_by_lane`] stored for a column, with zeros in the other lanes.
    pub(super) fn by_lane(&self, column: usize, width: usize, lanes: usize) -> Result<Secret> {
        let mut all = Zeroizing::new(vec![Fr::ZERO; width * lanes]);
        for (key, values) in self
            .vectors
            .range(Key::Lanes(column, 0)..Key::Lanes(column, lanes))
        {
            if let Key::Lanes(_, first) = key {
                let places = all.get_mut(first * width..first * width + values.len());
                places.ok_or_else(malformed)?.copy_from_slice(values);
            }
        }
        Ok(all)
    }

    /// The sums of step 3 on lanes inside masks, without the masks as factors.
    pub(super) fn inside_masks(&self) -> impl Iterator<Item = (MaskInterior, &[Fr])> {
        self.vectors.iter().filter_map(|(key, values)| match key {
            Key::Sums(inside) => Some(((*inside)?, &values[..])),
            _ => None,
        })
    }

    /// The classes of terms in step 4.
    pub(super) fn classes(&self) -> BTreeSet<Class> {
        let class = |key: &Key| match key {
            Key::Pass(_, class) => Some(*class),
            _ => None,
        };
        self.vectors.keys().filter_map(class).collect()
    }

    /// Adds the reply of another shard to the same request.
    ///
    /// # Errors
    /// [`Error::Argument`] if their shapes differ.
    pub fn plus(mut self, other: Reply) -> Result<Self> {
        let points = other.points(self.points.len())?;
        self.points
            .iter_mut()
            .zip(points)
            .for_each(|(a, b)| *a += b);
        for (key, values) in other.vectors {
            let zeros = || Zeroizing::new(vec![Fr::ZERO; values.len()]);
            let sum = self.vectors.entry(key).or_insert_with(zeros);
            if sum.len() != values.len() {
                return Err(malformed());
            }
            sum.iter_mut().zip(&*values).for_each(|(a, b)| *a += b);
        }
        Ok(self)
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let lengths: Vec<(Key, usize)> = self.vectors.iter().map(|(k, v)| (*k, v.len())).collect();
        let points = G1Projective::normalize_batch(&self.points);
        let values = self.vectors.values().flat_map(|values| values.iter());
        let elements = points
            .iter()
            .map(g1_to_bytes)
            .chain(values.map(scalar_to_bytes));
        encode(&(points.len(), lengths), elements)
    }

    /// # Errors
    /// [`Error::Argument`] for bytes that [`Reply::to_bytes`] did not write.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        let ((points, lengths), mut elements): ((usize, Vec<(Key, usize)>), _) = decode(bytes)?;
        let mut take = |count: usize| elements.split_off(..count).ok_or_else(malformed);
        let point = |bytes| g1_from_bytes(bytes).map(G1Projective::from);
        let points: Option<Vec<_>> = take(points)?.iter().map(point).collect();
        let mut reply = Reply::of(points.ok_or_else(malformed)?);
        for (key, length) in lengths {
            reply.put(key, scalars(take(length)?)?);
        }
        elements.is_empty().then_some(reply).ok_or_else(malformed)
    }
}

/// One line of JSON, then elements of 32 bytes.
fn encode(header: &impl Serialize, elements: impl Iterator<Item = [u8; 32]>) -> Vec<u8> {
    let mut bytes = serde_json::to_vec(header).unwrap_or_default();
    bytes.push(b'\n');
    bytes.extend(elements.flatten());
    bytes
}

fn decode<H: DeserializeOwned>(bytes: &[u8]) -> Result<(H, &[[u8; 32]])> {
    let end = bytes
        .iter()
        .position(|b| *b == b'\n')
        .ok_or_else(malformed)?;
    let header = serde_json::from_slice(&bytes[..end]).map_err(|_| malformed())?;
    match bytes[end + 1..].as_chunks() {
        (elements, []) => Ok((header, elements)),
        _ => Err(malformed()),
    }
}

fn scalars(elements: &[[u8; 32]]) -> Result<Vec<Fr>> {
    let scalars: Option<Vec<Fr>> = elements.iter().map(scalar_from_bytes).collect();
    scalars.ok_or_else(malformed)
}

pub(super) fn malformed() -> Error {
    Error::Argument("a message between the coordinator and a shard is malformed".into())
}

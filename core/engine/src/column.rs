//! Columns, stored in the narrowest type that holds their cells.

use crate::commit::units;
use crate::error::{Result, argument};
use crate::parallel;
use ark_ff::{AdditiveGroup, BigInt, PrimeField};
use std::convert::identity;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};
use zkp_kernels::{Fr, G1Affine, G1Projective, Scalars};

/// Cells by row.
#[derive(Clone, PartialEq)]
pub enum Cells {
    I64(Vec<i64>),
    U64(Vec<u64>),
    U16(Vec<u16>),
    /// 0 or 1.
    Bool(Vec<u8>),
    Field(Vec<Fr>),
    /// Field elements with few distinct values, such as the hashes of categories: an index into `values` for each row.
    Coded {
        codes: Vec<u16>,
        values: Vec<Fr>,
    },
}

/// The elements that some codes stand for.
pub(crate) fn decoded(codes: &[u16], values: &[Fr]) -> Vec<Fr> {
    codes.iter().map(|code| values[*code as usize]).collect()
}

impl Cells {
    /// Number of rows.
    pub fn len(&self) -> usize {
        match self {
            Cells::Coded { codes, .. } => codes.len(),
            _ => self.with_scalars(|scalars| scalars.len()),
        }
    }

    /// Whether there is no row.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Calls a function with all cells. Coded ones are decoded for the call.
    pub fn with_scalars<T>(&self, function: impl FnOnce(Scalars<'_>) -> T) -> T {
        match self {
            Cells::I64(v) => function(Scalars::I64(v)),
            Cells::U64(v) => function(Scalars::U64(v)),
            Cells::U16(v) => function(Scalars::U16(v)),
            Cells::Bool(v) => function(Scalars::Bool(v)),
            Cells::Field(v) => function(Scalars::Field(v)),
            Cells::Coded { codes, values } => function(Scalars::Field(&decoded(codes, values))),
        }
    }

    /// Progress [`units`] of one cell in an MSM.
    pub(crate) fn units(&self) -> u64 {
        match self {
            Cells::Coded { values, .. } => units(&Scalars::Field(values)),
            _ => self.with_scalars(|scalars| units(&scalars)),
        }
    }

    /// `out[i] += c * cell[range.start + i]`
    pub fn add_scaled(&self, range: Range<usize>, c: Fr, out: &mut [Fr]) {
        // An integer taken for the internal form of an element is x/R, R = 2^256: with cR in
        // place of c, one multiplication converts and scales.
        let cr = c * Fr::new_unchecked(Fr::R2);
        let small = |x: u64| cr * Fr::new_unchecked(BigInt([x, 0, 0, 0]));
        match self {
            Cells::I64(v) => out.iter_mut().zip(&v[range]).for_each(|(o, x)| {
                let product = small(x.unsigned_abs());
                if *x < 0 {
                    *o -= product;
                } else {
                    *o += product;
                }
            }),
            Cells::U64(v) => out
                .iter_mut()
                .zip(&v[range])
                .for_each(|(o, x)| *o += small(*x)),
            Cells::U16(v) => out
                .iter_mut()
                .zip(&v[range])
                .for_each(|(o, x)| *o += small(u64::from(*x))),
            Cells::Bool(v) => out
                .iter_mut()
                .zip(&v[range])
                .filter(|(_, x)| **x != 0)
                .for_each(|(o, _)| *o += c),
            Cells::Field(v) => out.iter_mut().zip(&v[range]).for_each(|(o, x)| *o += c * x),
            Cells::Coded { codes, values } => out
                .iter_mut()
                .zip(&codes[range])
                .for_each(|(o, code)| *o += c * values[*code as usize]),
        }
    }

    /// Pads each lane of `from` rows, and the last partial lane, with zeros to `to` rows.
    pub fn spread(&self, from: usize, to: usize) -> Cells {
        fn spread<T: Copy>(v: &[T], zero: T, from: usize, to: usize) -> Vec<T> {
            if from == to {
                let mut out = v.to_vec();
                out.resize(v.len().next_multiple_of(to), zero);
                return out;
            }
            let mut out = vec![zero; v.len().div_ceil(from) * to];
            for (lane, cells) in out.chunks_exact_mut(to).zip(v.chunks(from)) {
                lane[..cells.len()].copy_from_slice(cells);
            }
            out
        }
        match self {
            Cells::I64(v) => Cells::I64(spread(v, 0, from, to)),
            Cells::U64(v) => Cells::U64(spread(v, 0, from, to)),
            Cells::U16(v) => Cells::U16(spread(v, 0, from, to)),
            Cells::Bool(v) => Cells::Bool(spread(v, 0, from, to)),
            Cells::Field(v) => Cells::Field(spread(v, Fr::ZERO, from, to)),
            Cells::Coded { codes, values } => Cells::Field(decoded(codes, values)).spread(from, to),
        }
    }

    /// Bits of the largest absolute value; for field elements, those of the field.
    pub fn bits(&self) -> u32 {
        let all = match self {
            Cells::I64(v) => v.iter().fold(0, |all, x| all | x.unsigned_abs()),
            Cells::U64(v) => v.iter().fold(0, |all, x| all | x),
            Cells::U16(v) => v.iter().fold(0, |all, x| all | x).into(),
            Cells::Bool(_) => 1,
            Cells::Field(_) | Cells::Coded { .. } => return Fr::MODULUS_BIT_SIZE,
        };
        u64::BITS - all.leading_zeros()
    }

    /// The cells at some positions of lanes of `data` rows, transposed to position-major order. The last lane is
    /// padded with zeros.
    pub fn by_position(&self, data: usize, positions: Range<usize>) -> Cells {
        fn transpose<S: Copy + Sync, T: Copy + Send>(
            v: &[S],
            value: impl Fn(S) -> T + Sync,
            zero: T,
            data: usize,
            positions: Range<usize>,
        ) -> Vec<T> {
            // Neighbouring positions together: their cells share cache lines.
            const TOGETHER: usize = 16;
            let lanes = v.len().div_ceil(data);
            let mut out = vec![zero; positions.len() * lanes];
            let bands = out.chunks_mut((TOGETHER * lanes).max(1)).enumerate();
            parallel::for_each(bands, |(band, out)| {
                let start = positions.start + band * TOGETHER;
                let positions = start..positions.end.min(start + TOGETHER);
                for (j, cells) in v.chunks(data).enumerate() {
                    let end = positions.end.min(cells.len());
                    let cells = cells.get(positions.start..end).unwrap_or(&[]);
                    let to = out.iter_mut().skip(j).step_by(lanes);
                    to.zip(cells).for_each(|(to, cell)| *to = value(*cell));
                }
            });
            out
        }
        match self {
            Cells::I64(v) => Cells::I64(transpose(v, identity, 0, data, positions)),
            Cells::U64(v) => Cells::U64(transpose(v, identity, 0, data, positions)),
            Cells::U16(v) => Cells::U16(transpose(v, identity, 0, data, positions)),
            Cells::Bool(v) => Cells::Bool(transpose(v, identity, 0, data, positions)),
            Cells::Field(v) => Cells::Field(transpose(v, identity, Fr::ZERO, data, positions)),
            Cells::Coded { codes, values } => {
                let value = |code: u16| values[usize::from(code)];
                Cells::Field(transpose(codes, value, Fr::ZERO, data, positions))
            }
        }
    }
}

/// A column of a table, with cached values that its proofs reuse.
pub struct Column {
    pub cells: Cells,
    depth_sums: Mutex<Vec<(GridId, Arc<DepthSums>)>>,
    /// Its commitment without blinding, which is as secret as the cells.
    sum: Mutex<Option<(GridId, G1Projective)>>,
}

/// Setup and depth.
type GridId = ([u8; 32], usize);

/// `P_i = sum_j f_ij G_ij` over the data cells of a column, one point to a position. They carry no
/// blinding and are as secret as the cells.
pub type DepthSums = Vec<G1Affine>;

impl Column {
    /// # Errors
    /// [`crate::Error::Argument`] if a boolean cell is neither 0 nor 1, or a code has no value.
    pub fn new(cells: Cells) -> Result<Self> {
        if matches!(&cells, Cells::Bool(v) if v.iter().any(|x| *x > 1)) {
            return argument("a boolean cell is neither 0 nor 1");
        }
        if let Cells::Coded { codes, values } = &cells
            && codes
                .iter()
                .max()
                .is_some_and(|code| *code as usize >= values.len())
        {
            return argument("a coded cell has no value");
        }
        Ok(Column {
            cells,
            depth_sums: Mutex::default(),
            sum: Mutex::default(),
        })
    }

    /// Number of rows.
    pub fn rows(&self) -> usize {
        self.cells.len()
    }

    /// The unblinded commitment on a grid of the column's own depth, if it is known.
    pub(crate) fn known_sum(&self, srs_id: &[u8; 32], depth: usize) -> Option<G1Projective> {
        let known = *self.sum.lock().unwrap_or_else(PoisonError::into_inner);
        known
            .filter(|(id, _)| *id == (*srs_id, depth))
            .map(|(_, sum)| sum)
    }

    /// Keeps it for other tables that have this column, which then only need their own blinding.
    pub(crate) fn keep_sum(&self, srs_id: &[u8; 32], depth: usize, sum: G1Projective) {
        *self.sum.lock().unwrap_or_else(PoisonError::into_inner) = Some(((*srs_id, depth), sum));
    }

    /// The depth sums on a grid of the column's own depth, if they are known.
    pub(crate) fn known_depth_sums(
        &self,
        srs_id: &[u8; 32],
        depth: usize,
    ) -> Option<Arc<DepthSums>> {
        let known = self
            .depth_sums
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        known
            .iter()
            .find(|(id, _)| *id == (*srs_id, depth))
            .map(|(_, sums)| sums.clone())
    }

    /// Keeps depth sums for later proofs.
    pub(crate) fn keep_depth_sums(&self, srs_id: &[u8; 32], depth: usize, sums: Arc<DepthSums>) {
        let mut known = self
            .depth_sums
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        known.push(((*srs_id, depth), sums));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_by_position_are_those_of_the_lanes() {
        for rows in [0u64, 1, 20, 39, 40, 390] {
            let cells = Cells::U64((1..=rows).collect());
            for positions in [0..40, 3..21, 39..40] {
                let Cells::U64(found) = cells.by_position(40, positions.clone()) else {
                    panic!("another kind of cells");
                };
                let lanes = rows.div_ceil(40);
                let cell = |i: usize, j: u64| Some(j * 40 + i as u64).filter(|row| *row < rows);
                let expected = positions.flat_map(|i| (0..lanes).map(move |j| (i, j)));
                let expected = expected.map(|(i, j)| cell(i, j).map_or(0, |row| row + 1));
                assert_eq!(found, expected.collect::<Vec<u64>>());
            }
        }
    }

    #[test]
    fn coded_cells_by_position_are_padded_with_zeros() {
        // No code stands for zero.
        let values: Vec<Fr> = (5..8u64).map(Fr::from).collect();
        let codes: Vec<u16> = (0..390).map(|row| row % 3).collect();
        let plain = Cells::Field(decoded(&codes, &values));
        let coded = Cells::Coded { codes, values };
        for positions in [0..40, 3..21, 39..40] {
            assert!(coded.by_position(40, positions.clone()) == plain.by_position(40, positions));
        }
    }
}
